# Quorum with a Redis of its own: `docker compose up -d`, explained in docs/guide/running.md.
# Needs Compose 2.24 or newer, and the files of `quorum setup` in this folder: quorum.yaml, *.env and any tls/.
name: quorum

x-quorum: &quorum
  image: localhost/quorum
  pull_policy: never # only the bot builds the image, since two builds of one tag can collide
  volumes:
    - ./quorum.yaml:/config/quorum.yaml:ro
    - ./tls:/config/tls:ro
    - data:/data # the audit trail and the record of handled events: back it up
  depends_on: [redis]
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: [no-new-privileges]

services:
  redis:
    image: docker.io/library/redis:7.4-bookworm
    # BullMQ loses jobs when Redis evicts keys or forgets them in a restart.
    # Only these services reach it, so it needs no password.
    command: redis-server --protected-mode no --appendonly yes --appendfsync everysec --maxmemory-policy noeviction
    volumes: [redis:/data]
    restart: unless-stopped
    healthcheck:
      test: [CMD, redis-cli, ping]

  bot:
    <<: *quorum
    build: .
    command: bot
    env_file: [quorum.env, { path: bot.env, required: false }]
    environment:
      REDIS_URL: redis://redis:6379
      PORT: 8485 # where http.listen is not set: health, webhooks and one-time links, on every address of the container
      QUORUM_WEB_HOST: 0.0.0.0 # the same for a web chat with sign-in
    # Readiness and metrics have a port of their own, which only this container reaches: docs/guide/running.md
    ports: ["127.0.0.1:8484:8484", "127.0.0.1:8485:8485"]
    healthcheck:
      test: >-
        node -e "fetch('http://127.0.0.1:8485/healthz').then((reply) => process.exit(reply.ok ? 0 : 1))"
      start_period: 30s

  # As many as wanted: `docker compose up -d --scale worker=2`.
  # To give it root's stored password, change the command to `worker --root` and add root.env to its files.
  worker:
    <<: *quorum
    command: worker
    env_file: [quorum.env, { path: worker.env, required: false }]
    environment:
      REDIS_URL: redis://redis:6379

  # For commands that end by themselves: `docker compose run --rm cli doctor`.
  cli:
    <<: *quorum
    profiles: [cli]
    command: doctor
    env_file: [quorum.env, { path: bot.env, required: false }, { path: worker.env, required: false }]
    restart: "no"
    environment:
      REDIS_URL: redis://redis:6379

volumes:
  redis:
  data:
