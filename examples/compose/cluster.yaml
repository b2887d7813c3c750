# A cluster of three primaries and their replicas. It can be used both by containers in its network
# (node1:6379) and by programs on the host (`redis-cli -c -p 7001`). Connections from the host come
# from the network's gateway, 172.30.0.1. `cluster-announce-views` makes the nodes redirect clients
# with that address to the published ports.

x-node: &node
  image: starling
  healthcheck: { test: ["CMD", "redis-cli", "ping"], interval: 5s, timeout: 5s }
  restart: unless-stopped

services:
  node1:
    <<: *node
    command: >-
      redis-server --cluster-enabled yes --appendonly yes
      --cluster-announce-views 172.30.0.1/32=127.0.0.1:7001
    ports: ["127.0.0.1:7001:6379"]
    volumes: ["node1:/data"]
    networks: { nodes: { ipv4_address: 172.30.0.11 } }
  node2:
    <<: *node
    command: >-
      redis-server --cluster-enabled yes --appendonly yes
      --cluster-announce-views 172.30.0.1/32=127.0.0.1:7002
    ports: ["127.0.0.1:7002:6379"]
    volumes: ["node2:/data"]
    networks: { nodes: { ipv4_address: 172.30.0.12 } }
  node3:
    <<: *node
    command: >-
      redis-server --cluster-enabled yes --appendonly yes
      --cluster-announce-views 172.30.0.1/32=127.0.0.1:7003
    ports: ["127.0.0.1:7003:6379"]
    volumes: ["node3:/data"]
    networks: { nodes: { ipv4_address: 172.30.0.13 } }
  node4:
    <<: *node
    command: >-
      redis-server --cluster-enabled yes --appendonly yes
      --cluster-announce-views 172.30.0.1/32=127.0.0.1:7004
    ports: ["127.0.0.1:7004:6379"]
    volumes: ["node4:/data"]
    networks: { nodes: { ipv4_address: 172.30.0.14 } }
  node5:
    <<: *node
    command: >-
      redis-server --cluster-enabled yes --appendonly yes
      --cluster-announce-views 172.30.0.1/32=127.0.0.1:7005
    ports: ["127.0.0.1:7005:6379"]
    volumes: ["node5:/data"]
    networks: { nodes: { ipv4_address: 172.30.0.15 } }
  node6:
    <<: *node
    command: >-
      redis-server --cluster-enabled yes --appendonly yes
      --cluster-announce-views 172.30.0.1/32=127.0.0.1:7006
    ports: ["127.0.0.1:7006:6379"]
    volumes: ["node6:/data"]
    networks: { nodes: { ipv4_address: 172.30.0.16 } }

  # Forms the cluster from the six nodes at the first start, and then exits.
  create:
    image: starling
    command:
      - sh
      - -c
      - >-
        redis-cli -h 172.30.0.11 cluster info | grep -q cluster_state:ok ||
        redis-cli --cluster create 172.30.0.11:6379 172.30.0.12:6379 172.30.0.13:6379
        172.30.0.14:6379 172.30.0.15:6379 172.30.0.16:6379 --cluster-replicas 1 --cluster-yes
    depends_on:
      node1: { condition: service_healthy }
      node2: { condition: service_healthy }
      node3: { condition: service_healthy }
      node4: { condition: service_healthy }
      node5: { condition: service_healthy }
      node6: { condition: service_healthy }
    networks: [nodes]

volumes: { node1, node2, node3, node4, node5, node6 }
networks:
  nodes:
    ipam: { config: [{ subnet: 172.30.0.0/24, gateway: 172.30.0.1 }] }
