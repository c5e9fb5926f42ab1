"""Hosts with IPv6, several networks, changing addresses, bad DNS or a low MTU, each in a network namespace."""

from __future__ import annotations

import socket
import subprocess

import pytest

from networks import available, ip
from set_up import SetUpNode, await_init, code_in
from waiting import eventually

pytestmark = pytest.mark.skipif(not available(), reason="needs root and network namespaces")

OWN_FILES = 'for file in hosts resolv.conf; do mount --bind "$0/$file" "/etc/$file" || exit; done; exec "$@"'


def know(node: SetUpNode, names: dict[str, str]) -> None:
    (node.directory / "hosts").write_text("".join(f"{address} {name}\n" for name, address in names.items()))


def use_dns(node: SetUpNode, server: str) -> None:
    (node.directory / "resolv.conf").write_text(f"nameserver {server}\noptions timeout:30 attempts:5\n")


@pytest.fixture
def pair(new_cut_network):
    """Each host has its own resolver files, and a default route that does not lead to the other host."""
    mesh = await_init(new_cut_network(2))
    for number, node in enumerate(mesh.nodes):
        node.prefix += ["sh", "-c", OWN_FILES, str(node.directory)]
        know(node, {})
        use_dns(node, "127.0.0.1")
        node.machine.ip("link add uplink up type bridge")
        node.machine.ip(f"addr add 10.215.{number}.1/24 dev uplink")
        node.machine.ip("route replace default dev uplink")
    return mesh


def set_up(pair, address: str | None = None) -> list[SetUpNode]:
    first, second = pair.nodes
    second.init("--join", typed=code_in(first.init("--address", address or first.gossip_host)))
    return pair.nodes


def wait_addresses(pair, *hosts: str) -> None:
    pair.same_everywhere("the addresses are right", lambda node: {m["address"] for m in node.native("/v1/members")},
                         {f"{host}:9189" for host in hosts})
    pair.wait_whole()


def test_init_without_any_ipv6_address(pair):
    for host in pair.hosts:
        subprocess.run([*host.prefix, "sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6"], check=True)
    for host in set_up(pair):
        host.start()
    wait_addresses(pair, *(host.gossip_host for host in pair.nodes))


@pytest.mark.parametrize("gossip", [{}, {"gossip": "0.0.0.0:9189"}])
def test_init_on_ipv6(pair, gossip):
    for number, host in enumerate(pair.hosts, 1):
        host.ip("addr flush dev gossip scope global")
        host.ip(f"addr add fd13::{number}/64 dev gossip nodad")
    for host in set_up(pair, "[fd13::1]"):
        host.configure(**gossip)
    pair.launch()
    wait_addresses(pair, "[fd13::1]", "[fd13::2]")


def test_hosts_with_both_families_may_advertise_either(pair):
    for number, host in enumerate(pair.hosts, 1):
        host.ip(f"addr add fd13::{number}/64 dev gossip nodad")
    first, second = set_up(pair)
    second.configure(advertise="[fd13::2]:9189")
    pair.launch()
    wait_addresses(pair, first.gossip_host, "[fd13::2]")
    eventually("the voter answers", lambda: second.register("bot").json()["number"] == 1)


def test_init_with_a_name_that_is_loopback_on_its_own_host(pair):
    first, second = pair.nodes
    know(first, {"first": "127.0.1.1"})
    know(second, {"first": first.gossip_host})
    set_up(pair, "first")
    pair.launch()
    wait_addresses(pair, first.gossip_host, second.gossip_host)
    pair.wait_voters(1)


def test_a_node_follows_late_dns_and_a_new_address(pair):
    first, second = set_up(pair)
    second.configure(join=["first:9189"])
    first.start()
    assert second.start().native("/v1/members")[0]["address"] == "10.215.1.1:9189"
    know(second, {"first": first.gossip_host})
    wait_addresses(pair, first.gossip_host, second.gossip_host)
    second.machine.ip("addr flush dev gossip scope global")
    second.machine.ip(f"addr add {second.gossip_host}0/24 dev gossip")
    wait_addresses(pair, first.gossip_host, f"{second.gossip_host}0")


def test_silent_dns_delays_neither_the_start_nor_the_stop(pair):
    """A lookup takes 150 s, longer than any deadline here."""
    first, second = set_up(pair)
    with socket.socket(type=socket.SOCK_DGRAM) as dns:
        dns.bind((pair.us(1), 53))
        dns.settimeout(30)
        use_dns(second, pair.us(1))
        know(second, {"first": first.gossip_host})
        second.configure(join=[*(f"gone-{i}.test:9189" for i in range(8)), "first:9189"], advertise="own.test:9189")
        pair.launch(within=15)
        assert dns.recv(512)
        wait_addresses(pair, first.gossip_host, second.gossip_host)
        assert second.terminate(within=30)[0] == 0


def test_a_node_catches_up_over_a_path_with_a_low_mtu(pair):
    first, second = set_up(pair)
    first.start()
    eventually("it votes", lambda: first.status()["is_voter"])
    for i in range(50):
        first.register(f"bot-{i}")
    # A bridge drops larger packets without an error.
    ip(f"link set {pair.tag}g1 mtu 600")
    second.start()
    eventually("it has all clusters", lambda: len(second.full_without_looking()) == 50, within=30, every=0.5)
    pair.wait_whole()
    eventually("the cause is named", lambda: any(
        problem["kind"] == "path mtu" for node in pair.nodes for problem in node.native("/v1/overview")["problems"]))
