"""Stands in for the kubelet and DNS in .ci/test-deploy: runs each scheduled pod as a process, and reports its state.

It restarts nothing, so a node that crashes fails the test.
"""

import base64
import itertools
import json
import re
import shlex
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

Object = dict[str, Any]

HOME = Path(sys.argv[1])
NUMBERS = itertools.count(2)


def api(path: str, method: str = "GET", body: Object | None = None) -> Any:
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    data = json.dumps(body).encode() if body else None
    request = urllib.request.Request(f"http://127.0.0.1:8001/api/v1/{path}", data, {"Content-Type": kind}, method=method)
    with urllib.request.urlopen(request) as response:
        return json.load(response)


class Pod:
    def __init__(self, manifest: Object) -> None:
        self.metadata, self.spec = manifest["metadata"], manifest["spec"]
        self.name, self.namespace = self.metadata["name"], self.metadata["namespace"]
        self.path = f"namespaces/{self.namespace}/pods/{self.name}"
        self.waiting = self.spec.get("initContainers", []) + self.spec["containers"]
        self.process: subprocess.Popen[bytes] | None = None
        self.phase, self.ready, self.stopping = "Pending", False, False

        number = next(NUMBERS)
        self.netns, self.ip = f"pod{number}", f"10.77.0.{number}"
        for command in (
            f"netns add {self.netns}",
            f"link add {self.netns} up master pods type veth peer name eth0 netns {self.netns}",
            f"-n {self.netns} address add {self.ip}/24 dev eth0",
            f"-n {self.netns} link set eth0 up",
            f"-n {self.netns} link set lo up",
        ):
            subprocess.run(["ip", *command.split()], check=True)

    def secret(self, name: str) -> dict[str, str]:
        data = api(f"namespaces/{self.namespace}/secrets/{name}")["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def fill(self, volume: Object) -> Path:
        """Returns the directory of a volume, with the current content of its secret or ConfigMap."""
        directory: Path = HOME / self.netns / volume["name"]
        files = {}
        if "persistentVolumeClaim" in volume:
            claim = api(f"namespaces/{self.namespace}/persistentvolumeclaims/{volume['persistentVolumeClaim']['claimName']}")
            directory = HOME / "volumes" / claim["spec"]["volumeName"]
        elif "secret" in volume:
            files = self.secret(volume["secret"]["secretName"])
        elif "configMap" in volume:
            files = api(f"namespaces/{self.namespace}/configmaps/{volume['configMap']['name']}")["data"]

        if not directory.exists():
            subprocess.run(["install", "-d", "-m", "775", "-g", str(self.spec["securityContext"]["fsGroup"]), directory], check=True)
        for name, text in files.items():
            file = directory / name
            if not file.exists() or file.read_text() != text:
                file.write_text(text)
        return directory

    def command(self, container: Object) -> list[str]:
        """Returns a container's command line, with its variables."""
        tag = container["image"].partition(":")[2]  # an older release has its own directory
        variables = {"PATH": f"/opt/{tag}:/opt:/usr/bin", "LD_LIBRARY_PATH": "/opt"}

        def expand(text: str) -> str:
            return re.sub(r"\$\((\w+)\)", lambda match: variables.get(match[1], match[0]), text)

        for variable in container.get("env", []):
            source = variable.get("valueFrom", {})
            if reference := source.get("secretKeyRef"):
                value = self.secret(reference["name"])[reference["key"]]
            elif reference := source.get("fieldRef"):
                value = self.metadata[reference["fieldPath"].removeprefix("metadata.")]
            else:
                value = expand(variable["value"])
            variables[variable["name"]] = value

        words = container.get("command", ["coffer"]) + container.get("args", [])
        return ["/usr/bin/env", "-i", "-C", "/var/lib/coffer", *map("=".join, variables.items()), *map(expand, words)]

    def start(self, container: Object, volumes: dict[str, Path]) -> None:
        mounts = [(Path(path), path, True) for path in ("/usr", "/lib", "/lib64", "/dev", "/proc", "/etc/hosts") if Path(path).exists()]
        mounts.append((HOME / "opt", "/opt", True))
        for mount in container["volumeMounts"]:
            mounts.append((volumes[mount["name"]] / mount.get("subPath", ""), mount["mountPath"], mount.get("readOnly", False)))

        # The root belongs to root, so the pod's user can write only to volumes.
        root = str(HOME / self.netns / "root")
        steps = [["hostname", self.name]]
        for source, target, read_only in mounts:
            steps.append(["mkdir", "-p", root + target] if source.is_dir() else ["install", "-D", "/dev/null", root + target])
            steps.append(["mount", "--bind", "-o", "ro" if read_only else "rw", str(source), root + target])

        user = "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"])
        steps.append(["exec", "chroot", "--userspec", user, root, *self.command(container)])
        script = "\n".join(map(shlex.join, steps))
        with open(HOME / f"{self.namespace}.{self.name}.log", "ab") as log:
            self.process = subprocess.Popen(["ip", "netns", "exec", self.netns, "unshare", "--mount", "--uts", "sh", "-ec", script], stdout=log, stderr=log)

    def passes_probe(self) -> bool:
        container = self.spec["containers"][0]
        if "readinessProbe" not in container:
            return True

        probe = container["readinessProbe"]["httpGet"]
        port = next(port["containerPort"] for port in container["ports"] if port["name"] == probe["port"])
        unverified = ssl._create_unverified_context()  # like the kubelet's probes
        try:
            with urllib.request.urlopen(f"{probe['scheme']}://{self.ip}:{port}{probe['path']}", timeout=4, context=unverified):
                return True
        except OSError:
            return False

    def advance(self) -> None:
        volumes = {volume["name"]: self.fill(volume) for volume in self.spec["volumes"]}
        code = self.process.poll() if self.process else 0
        if code == 0 and self.waiting:
            self.start(self.waiting[0], volumes)
            del self.waiting[0]
            return

        phase = "Running"
        if code is not None and self.spec["restartPolicy"] == "Never":
            phase = "Failed" if code else "Succeeded"
        ready = code is None and not self.waiting and self.passes_probe()

        if (phase, ready) != (self.phase, self.ready):
            conditions = [{"type": "Ready", "status": str(ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}]
            api(f"{self.path}/status", "PATCH", {"status": {"phase": phase, "conditions": conditions}})
            self.phase, self.ready = phase, ready

    def stop(self) -> None:
        if self.process is None or self.process.poll() is not None:
            api(self.path, "DELETE", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.metadata["uid"]}})
        elif not self.stopping:
            self.process.terminate()
        self.ready, self.stopping = False, True

    def names_in(self, service: Object) -> list[str]:
        name, spec = service["metadata"]["name"], service["spec"]
        selected = service["metadata"]["namespace"] == self.namespace and spec["selector"].items() <= self.metadata["labels"].items()
        published = self.ready or spec.get("publishNotReadyAddresses")
        if not selected or not published:
            return []

        if spec["clusterIP"] == "None" and self.spec.get("subdomain") == name:
            name = f"{self.name}.{name}"
        return [name, f"{name}.{self.namespace}.svc"]


def main() -> None:
    pods: dict[str, Pod] = {}
    while True:
        scheduled = {manifest["metadata"]["uid"]: manifest for manifest in api("pods")["items"] if "nodeName" in manifest["spec"]}
        pods = {uid: pods.get(uid) or Pod(manifest) for uid, manifest in scheduled.items()}

        for uid, pod in pods.items():
            try:
                if "deletionTimestamp" in scheduled[uid]["metadata"]:
                    pod.stop()
                else:
                    pod.advance()
            except urllib.error.HTTPError as error:  # such as a secret that does not exist yet
                print(pod.name, error.filename, error, flush=True)

        services = [service for service in api("services")["items"] if "selector" in service["spec"]]
        hosts = "127.0.0.1 localhost\n"
        for pod, service in itertools.product(pods.values(), services):
            hosts += "".join(f"{pod.ip} {name}\n" for name in pod.names_in(service))
        if (HOME / "hosts").read_text() != hosts:
            (HOME / "hosts").write_text(hosts)

        time.sleep(1)


if __name__ == "__main__":
    main()
