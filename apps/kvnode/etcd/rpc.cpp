#include "kvnode/etcd/rpc.hpp"
