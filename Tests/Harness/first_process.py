"""Runs a command as process 1, and passes stop signals on to it, as a container engine does. Needs root.

Usage: `python first_process.py COMMAND...`
"""

import ctypes
import os
import signal
import subprocess
import sys

CLONE_NEWPID = 0x20000000
PREFIX = [sys.executable, __file__]

if __name__ == "__main__":
    assert ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWPID) == 0, os.strerror(ctypes.get_errno())
    first = subprocess.Popen(["setpriv", "--pdeathsig=KILL", "unshare", "--mount-proc", *sys.argv[1:]])
    for stop in (signal.SIGTERM, signal.SIGINT):
        signal.signal(stop, lambda number, _: first.send_signal(number))
    sys.exit(first.wait())
