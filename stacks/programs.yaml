# yaml-language-server: $schema=./windlass.schema.json
#
# Your own programs beside a chain, all on this machine: a program, a container and a chain of a single node.
#
#   windlass up FILE           starts them
#   windlass up --watch FILE   also deploys again when their code changes
#
# Each finds those that it needs in variables: NODE_HOST and NODE_PORT, DATABASE_HOST and DATABASE_PORT.
name: programs

components:
  node:
    kind: chain
    replicas: 1 # enough to try things out
    ports: { p2p: 30303, rpc: 8545, ws: 8546 }
    consensus: { blockTimeSeconds: 2, initialDifficultyHexDigits: 4, developmentAccounts: 10 }

  database: # a container, run by Docker or Podman
    kind: database
    image: docker.io/library/postgres:17
    dataPath: /var/lib/postgresql/data
    ports: { sql: 5432 }
    secrets:
      postgres-password: { from: literal, value: local, test: true } # in the file that POSTGRES_PASSWORD_FILE names

  web: # any program; `build: DIRECTORY` builds an image instead
    kind: service
    prepare: [] # runs it from a copy that never changes; add install and build commands: [[npm, ci], [npm, run, build]]
    run: [python3, -m, http.server, $(WINDLASS_HTTP_PORT), --bind, 127.0.0.1]
    ports: { http: 8090 }
    healthPath: /
    checks: [{ get: / }] # requests that clients send; a release that breaks one fails
    needs: [node, database]

environments:
  local:
    target: local
