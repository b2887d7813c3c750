# A primary with two replicas, and three Sentinels that promote a replica if the primary fails.
# Applications in the same network ask sentinel1:26379, sentinel2:26379 and sentinel3:26379 for the
# address of `mymaster`.
#
# Servers and Sentinels record the current primary in their configuration files, so a restart must
# not overwrite those files. A service's `command` therefore lists configuration lines, which the
# entrypoint writes to the file only at the first start. Later starts use the existing file.

x-server: &server
  image: starling
  entrypoint:
    - sh
    - -c
    - >-
      [ -f redis.conf ] || printf '%s\n' "$$@" >redis.conf;
      exec docker-entrypoint.sh redis-server /data/redis.conf
    - sh
  healthcheck: { test: ["CMD", "redis-cli", "ping"], interval: 5s, timeout: 5s }
  restart: unless-stopped

x-sentinel: &sentinel
  image: starling
  entrypoint:
    - sh
    - -c
    - >-
      [ -f sentinel.conf ] || printf '%s\n' "$$@" 'sentinel resolve-hostnames yes'
      'sentinel announce-hostnames yes' 'sentinel monitor mymaster redis1 6379 2'
      'sentinel down-after-milliseconds mymaster 5000' >sentinel.conf;
      exec docker-entrypoint.sh redis-sentinel /data/sentinel.conf
    - sh
  depends_on: { redis1: { condition: service_healthy } }
  restart: unless-stopped

services:
  redis1:
    <<: *server
    command: ["appendonly yes", "replica-announce-ip redis1"]
    volumes: ["redis1:/data"]
  redis2:
    <<: *server
    command: ["appendonly yes", "replica-announce-ip redis2", "replicaof redis1 6379"]
    volumes: ["redis2:/data"]
  redis3:
    <<: *server
    command: ["appendonly yes", "replica-announce-ip redis3", "replicaof redis1 6379"]
    volumes: ["redis3:/data"]

  sentinel1:
    <<: *sentinel
    command: ["sentinel announce-ip sentinel1"]
    volumes: ["sentinel1:/data"]
  sentinel2:
    <<: *sentinel
    command: ["sentinel announce-ip sentinel2"]
    volumes: ["sentinel2:/data"]
  sentinel3:
    <<: *sentinel
    command: ["sentinel announce-ip sentinel3"]
    volumes: ["sentinel3:/data"]

volumes: { redis1, redis2, redis3, sentinel1, sentinel2, sentinel3 }
