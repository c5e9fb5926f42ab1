"""What the processes of a bot do together. `rollcall_adapters` and `rollcall_discord` both contain this folder."""

from .line import CallError, Host, Result
from .peers import Peers, Totals
from .rest import RestShare

__all__ = ["CallError", "Host", "Peers", "RestShare", "Result", "Totals"]
