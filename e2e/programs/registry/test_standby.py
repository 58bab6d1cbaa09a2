"""The registries of standby.yaml, before and after the link's state is changed."""

from conftest import Api, body, eventually, record


def registries(up):
    return [Api(cluster["schemaRegistry"]) for cluster in up["clusters"]]


def test_mirroring(up):
    main, standby = registries(up)
    assert standby.get("/subjects") == []
    id = main.register("orders-value", record("Order", "id"))
    assert eventually(lambda: standby.get(f"/schemas/ids/{id}")) == main.get(f"/schemas/ids/{id}")
    assert standby.code("POST", "/subjects/new/versions", body('"int"')) == 42205
    assert standby.get("/mode") == {"mode": "READONLY"}


def test_switched(up):
    standby = registries(up)[1]
    assert eventually(lambda: standby.register("new", '"int"')) == 2
    assert standby.get("/subjects") == ["new", "orders-value"]
