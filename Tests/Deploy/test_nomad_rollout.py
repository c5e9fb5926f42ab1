"""The check of the Nomad job, with real nodes. Tests/Conformance does the same for Kubernetes."""

from deploy_files import Nomad
from sites import Site, check_wrong_group_key, needs_root


@needs_root
def test_a_wrong_group_key_stops_a_deployment_at_the_first_client(own, tmp_path):
    check_wrong_group_key(own(Site(Nomad(ipv6=True), tmp_path)))
