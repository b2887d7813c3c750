"""Tests that inject faults and advance the server clock from pytest, using redis-py."""
import pytest
import redis


def test_a_session_expires(lab, client):
    client.set("session", "ada", ex=30 * 24 * 3600)
    lab("ADVANCE", "29 days")
    assert client.get("session") == "ada"
    lab("ADVANCE", "1 day")
    assert client.get("session") is None


def test_an_error_reaches_the_application(lab, client):
    lab("FAILNEXT", "primary", "INCRBY", "ERR out of order")
    with pytest.raises(redis.ResponseError, match="out of order"):
        client.incrby("orders", 1)
    assert client.incrby("orders", 1) == 1


def test_a_command_runs_although_its_reply_is_lost(lab, client):
    lab("LOSENEXTREPLY", "primary", "INCRBY")
    try:
        client.incrby("paid", 10)
    except redis.ConnectionError:
        # Newer versions of redis-py retry the command automatically.
        client.incrby("paid", 10)
    assert client.get("paid") == "20"


def test_orders_survive_a_failover(lab, client):
    client.incr("orders")
    lab("WAITREPLICAS")
    old = lab("KILL", "primary")
    assert lab("WAITPRIMARY") != old
    assert client.incr("orders") == 2


def test_a_partitioned_primary_loses_its_writes(lab, client):
    old = lab("ADDRESS", "primary")
    lab("PARTITION", old)
    client.set("order", "lost")
    assert lab("WAITPRIMARY") != old
    lab("HEAL")
    lab("RESTART", old)
    lab("ADVANCE", "30 s")
    assert client.get("order") is None
