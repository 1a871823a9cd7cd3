apiVersion: v2
name: kvnode
description: A replicated key-value store
version: 0.4.0
appVersion: 0.4.0
