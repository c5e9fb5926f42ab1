"""What the processes of a bot do together.

Edit this folder in `rollcall_adapters`. `clients/copy-together` copies it to `rollcall_discord`.
"""

from .line import CallError, Host, Result
from .peers import Peers, Totals
from .rest import RestShare

__all__ = ["CallError", "Host", "Peers", "RestShare", "Result", "Totals"]
