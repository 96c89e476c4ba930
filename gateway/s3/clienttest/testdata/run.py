"""Runs a script of commands, and compares what they print.

    python3 run.py SCRIPT

A line that starts with "$ " is a shell command, and lines with "| " after it are its output, in which ... stands for
any text. A command that fails ends with the line "| exit STATUS". All other lines are comments. Output lines that start
with a carriage return replace the ones before, as on a terminal.

The commands aws and s3cmd are written in Python, and take longer to load than to run. So this program loads them once,
and runs each of their commands in a copy of itself, unless the line needs a shell. They get the endpoint from $URL.
"""
import os
import re
import runpy
import shlex
import subprocess
import sys


def load_aws():
    """Loads the AWS CLI with its description of S3, and returns its main function."""
    import awscli.clidriver

    driver = awscli.clidriver.create_clidriver()
    driver.session.create_client("s3", "us-east-1")
    driver.create_help_command()
    return lambda args: driver.main(["--endpoint-url", os.environ["URL"], *args])


def load_s3cmd():
    """Loads the modules of s3cmd, and returns a function that runs it."""
    import S3.S3  # noqa: F401

    def main(args):
        sys.argv = ["s3cmd", *args]
        runpy.run_path("/usr/bin/s3cmd", run_name="__main__")

    return main


LOADERS = {"aws": load_aws, "s3cmd": load_s3cmd}


def run(line, programs):
    """Runs a command, and returns its output with the exit status."""
    words = [] if re.search(r"[|<>;&*`]|\$\(", line) else shlex.split(os.path.expandvars(line))
    if not words or words[0] not in programs:
        aws = 'aws() { command aws --endpoint-url "$URL" "$@"; }; '
        done = subprocess.run(["bash", "-c", aws + line], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        return done.stdout, done.returncode
    reader, writer = os.pipe()
    sys.stdout.flush()
    child = os.fork()
    if child == 0:
        os.dup2(writer, 1)
        os.dup2(writer, 2)
        os.close(reader)
        os.close(writer)
        status = 1
        try:
            status = programs[words[0]](words[1:]) or 0
        except SystemExit as end:
            status = end.code or 0
        finally:
            sys.stdout.flush()
            sys.stderr.flush()
            os._exit(status if isinstance(status, int) else 1)
    os.close(writer)
    with os.fdopen(reader, "rb") as pipe:
        output = pipe.read()
    return output, os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def shown(output, status):
    """Returns the lines that a terminal shows."""
    lines = [line.rstrip("\r").rsplit("\r", 1)[-1].rstrip() for line in output.decode(errors="replace").split("\n")]
    lines = [line for line in lines if line]
    return lines + [f"exit {status}"] if status else lines


def matches(want, got):
    """Reports whether lines are as expected, where ... stands for any text."""
    return len(want) == len(got) and all(
        re.fullmatch(".*".join(map(re.escape, os.path.expandvars(w).split("..."))), g) for w, g in zip(want, got)
    )


def main():
    with open(sys.argv[1], encoding="utf-8") as file:
        script = file.read()
    programs = {name: load() for name, load in LOADERS.items() if f"\n$ {name} " in script}
    lines = script.splitlines()
    failed = 0
    for number, line in enumerate(lines, 1):
        if not line.startswith("$ "):
            continue
        want = []
        for follower in lines[number:]:
            if not follower.startswith("| "):
                break
            want.append(follower[2:])
        command = line[2:].removesuffix(" | sort")
        got = shown(*run(command, programs))
        if not line.endswith(command):
            got.sort()
        if not matches(want, got):
            failed += 1
            print(f"{os.path.basename(sys.argv[1])}:{number}: {line[2:]}", "  wanted:", *want, "  printed:", *got, sep="\n  ")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
