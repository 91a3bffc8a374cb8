"""TCP probes for streams, which have no timeout and would otherwise wait for a dead machine for ever."""

from __future__ import annotations

import contextlib
import socket

# Five probes, a second apart, after three seconds of silence. TCP_KEEPALIVE is macOS's name for TCP_KEEPIDLE.
_OPTIONS = {"TCP_KEEPIDLE": 3, "TCP_KEEPALIVE": 3, "TCP_KEEPINTVL": 1, "TCP_KEEPCNT": 5}


def enable(sock: socket.socket) -> None:
    """Turns the probes on, as far as the system supports them."""
    with contextlib.suppress(OSError):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for name, value in _OPTIONS.items():
            if hasattr(socket, name):
                sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
