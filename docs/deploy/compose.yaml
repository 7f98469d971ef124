# Three nodes with Docker Compose (docs/operate/nodes.md). In this folder of a clone of the repository:
#
#   (umask 077; printf 'JOIN_SECRET=%s\nMYSQL_ROOT_PASSWORD=%s\n' "$(openssl rand -hex 32)" "$(openssl rand -hex 16)" > .env)
#   docker compose up --build --detach
#   docker compose exec node1 shoal ctl health

x-node: &node
  build: ../..
  restart: unless-stopped
  stop_grace_period: 60s
  mem_limit: 2g
  secrets: [join]

x-settings: &settings
  MYSQL_ROOT_PASSWORD: ${MYSQL_ROOT_PASSWORD:?}
  SHOAL_NODE_JOIN: node1:20160,node2:20160,node3:20160
  SHOAL_SECURITY_JOIN_SECRET_FILE: /run/secrets/join

services:
  node1:
    <<: *node
    environment: { <<: *settings, SHOAL_NODE_ADDR: 'node1:20160' }
    ports: ['127.0.0.1:4000:4000']
    volumes: ['node1:/data']
  node2:
    <<: *node
    environment: { <<: *settings, SHOAL_NODE_ADDR: 'node2:20160' }
    ports: ['127.0.0.1:4001:4000']
    volumes: ['node2:/data']
  node3:
    <<: *node
    environment: { <<: *settings, SHOAL_NODE_ADDR: 'node3:20160' }
    ports: ['127.0.0.1:4002:4000']
    volumes: ['node3:/data']

secrets:
  join: { environment: JOIN_SECRET }

volumes: { node1: {}, node2: {}, node3: {} }
