"""Sends commands to Ceph over one connection, because the ceph command takes longer to start than what is measured.

Each line of input is a command in JSON, with "to" set to mon, mgr or an OSD's id. Each line of output is its reply.
"""
import json
import sys

import rados


def main() -> None:
    cluster = rados.Rados(conffile=sys.argv[1])
    cluster.connect()
    for line in sys.stdin:
        request = json.loads(line)
        to = request.pop("to")
        command = json.dumps({**request, "format": "json"})
        if to == "mon":
            code, output, text = cluster.mon_command(command, b"")
        elif to == "mgr":
            code, output, text = cluster.mgr_command(command, b"")
        else:
            code, output, text = cluster.osd_command(to, command, b"")
        print(json.dumps({"Code": code, "Output": output.decode(), "Text": text}), flush=True)


if __name__ == "__main__":
    main()
