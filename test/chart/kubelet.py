"""Stands in for the scheduler, the kubelet and DNS in scripts/check-chart.

Runs the containers of all pods as processes, with their user, variables, volumes and
probes. Each pod gets a new loopback address. Volumes and logs are in the current directory.
"""
import base64
import http.client
import json
import os
import re
import shlex
import socket
import ssl
import subprocess
import threading
import time
from pathlib import Path

TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname = False
TLS.verify_mode = ssl.CERT_NONE


def api(path, method="GET", body=None):
    kind = "merge-patch+json" if method == "PATCH" else "json"
    server = http.client.HTTPSConnection("127.0.0.1", 6443, context=TLS)
    server.request(method, "/api/v1/" + path, body and json.dumps(body),
                   {"Authorization": "Bearer " + os.environ["TOKEN"],
                    "Content-Type": "application/" + kind})
    return json.load(server.getresponse())


class Pod(threading.Thread):
    def __init__(self, pod, ip):
        super().__init__(daemon=True)
        self.meta, self.spec, self.ip = pod["metadata"], pod["spec"], ip
        self.scope = f"namespaces/{self.meta['namespace']}/"
        self.path = f"{self.scope}pods/{self.meta['name']}"
        self.log = open(f"{self.meta['namespace']}-{self.meta['name']}.log", "a")
        self.deleted = threading.Event()
        self.status = None

    def host_line(self):
        if "subdomain" not in self.spec:
            return ""
        return (f"{self.ip} {self.spec['hostname']}.{self.spec['subdomain']}."
                f"{self.meta['namespace']}.svc.cluster.local\n")

    def report(self, phase, ready=False):
        status = {"phase": phase, "conditions": [{
            "type": "Ready", "status": str(ready),
            "lastTransitionTime": self.meta["creationTimestamp"]}]}
        if status != self.status:
            self.status = status
            api(self.path + "/status", "PATCH", {"status": status})

    def secret(self, name):
        data = api(f"{self.scope}secrets/{name}")["data"]
        return {key: base64.b64decode(x).decode() for key, x in data.items()}

    def make_volume(self, volume):
        files = {}
        if "secret" in volume:
            path = Path("secrets", self.meta["uid"], volume["name"])
            files = self.secret(volume["secret"]["secretName"])
        else:
            path = Path(self.meta["namespace"], volume["persistentVolumeClaim"]["claimName"])
        path.mkdir(parents=True, exist_ok=True)
        os.chown(path, 0, self.spec["securityContext"]["fsGroup"])
        path.chmod(0o2775)
        for name, text in files.items():
            (path / name).write_text(text)
            (path / name).chmod(volume["secret"]["defaultMode"])
        return path

    def spawn(self, container, command, output):
        env = {"PATH": os.environ["PATH"]}
        fields = {"metadata.name": self.meta["name"], "status.podIP": self.ip}

        def expand(text):
            return re.sub(r"\$\$|\$\((\w+)\)",
                          lambda x: env.get(x[1], x[0]) if x[1] else "$", text)

        for x in container["env"]:
            match x.get("valueFrom"):
                case {"fieldRef": ref}:
                    env[x["name"]] = fields[ref["fieldPath"]]
                case {"secretKeyRef": ref}:
                    env[x["name"]] = self.secret(ref["name"])[ref["key"]]
                case None:
                    env[x["name"]] = expand(x["value"])
        user = self.spec["securityContext"]
        steps = ["mount -t tmpfs -o mode=755 none /mnt"]
        steps += [f"mount --mkdir --bind {self.volumes[x['name']]} {x['mountPath']}"
                  for x in container.get("volumeMounts", [])]
        steps += ["mount -o remount,bind,ro /", "cd /",
                  f"exec setpriv --no-new-privs --reuid {user['runAsUser']} "
                  f"--regid {user['runAsGroup']} --groups {user['fsGroup']} "
                  + shlex.join(map(expand, command))]
        return subprocess.Popen(["unshare", "--mount", "sh", "-ec", "\n".join(steps)],
                                env=env, stdout=output, stderr=output)

    def passes(self, container, probe):
        ports = {x["name"]: x["containerPort"] for x in container["ports"]}
        timeout = probe["timeoutSeconds"]
        try:
            match probe:
                case {"exec": {"command": command}}:
                    return self.spawn(container, command, subprocess.DEVNULL).wait() == 0
                case {"tcpSocket": {"port": port}}:
                    socket.create_connection((self.ip, ports[port]), timeout).close()
                    return True
                case {"httpGet": {"port": port, "path": path, "scheme": scheme}}:
                    member = http.client.HTTPConnection(self.ip, ports[port], timeout)
                    member.connect()
                    if scheme == "HTTPS":
                        member.sock = TLS.wrap_socket(member.sock)
                    member.request("GET", path)
                    return member.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False

    def run_container(self, container):
        """Returns whether it has succeeded. It is ready while all its probes pass."""
        process = self.spawn(container, container["command"], self.log)
        probes = [x for name, x in container.items() if name.endswith("Probe")]
        while not self.deleted.wait(1 if probes else 0.1) and process.poll() is None:
            if probes:
                self.report("Running", all(self.passes(container, x) for x in probes))
        process.terminate()
        if probes:
            self.report("Running")
        return process.wait() == 0

    def run(self):
        api(self.path + "/binding", "POST",
            {"metadata": {"name": self.meta["name"]}, "target": {"name": "node"}})
        self.volumes = {x["name"]: self.make_volume(x) for x in self.spec.get("volumes", [])}
        for container in self.spec.get("initContainers", []):
            while not self.run_container(container) and not self.deleted.wait(1):
                pass
        while not self.deleted.is_set():
            succeeded = self.run_container(self.spec["containers"][0])
            if self.spec["restartPolicy"] == "Never":
                self.report("Succeeded" if succeeded else "Failed")
                self.deleted.wait()
        api(self.path, "DELETE",
            {"gracePeriodSeconds": 0, "preconditions": {"uid": self.meta["uid"]}})


pods = {}
while True:
    listed = {x["metadata"]["uid"]: x for x in api("pods")["items"]}
    for uid in listed.keys() - pods.keys():
        pods[uid] = Pod(listed[uid], f"127.1.{len(pods) // 250}.{len(pods) % 250 + 1}")
        pods[uid].start()
    for uid, pod in pods.items():
        if uid not in listed or "deletionTimestamp" in listed[uid]["metadata"]:
            pod.deleted.set()
    # The file is mounted and being read, so it is neither replaced nor truncated.
    with open("hosts", "r+") as hosts:
        names = "".join(pods[uid].host_line() for uid in listed)
        hosts.write(("127.0.0.1 localhost\n" + names).ljust(2048, "\n"))
    time.sleep(0.5)
