"""The check of the Nomad job, with real nodes. Tests/Conformance does the same for Kubernetes."""

from contextlib import ExitStack

from deploy_files import Nomad
from sites import Site, check_wrong_group_key, needs_root


@needs_root
def test_a_wrong_group_key_stops_a_deployment_at_the_first_client(tmp_path):
    with ExitStack() as cleanup:
        check_wrong_group_key(Site(Nomad(ipv6=True), tmp_path, cleanup))
