# Quorum's image, for `quorum bot`, `quorum worker` and every other command. docs/guide/running.md starts it with compose.yaml.
# It holds no configuration and no secret. Build: docker build -t quorum .   or: podman build -t quorum .
ARG BASE=docker.io/library/node:26-bookworm-slim

FROM ${BASE} AS build
WORKDIR /build
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY . .
# What the package ships is listed under "files" in package.json. The archive also has the bundled
# dependencies, in a node_modules that the complete one replaces.
RUN npm run build \
  && npm pack --ignore-scripts \
  && mkdir /quorum \
  && tar -xzf quorum-*.tgz -C /quorum --strip-components=1 \
  && npm prune --omit=dev --ignore-scripts --no-audit --no-fund \
  && find node_modules -name '*.map' -delete -o -name '*.d.[cm]ts' -delete -o -name '*.d.ts' -delete \
  && rm -rf /quorum/node_modules \
  && mv node_modules /quorum/

FROM ${BASE}
ENV NODE_ENV=production \
  QUORUM_CONFIG=/config/quorum.yaml \
  QUORUM_DATA=/data
COPY --from=build /quorum /quorum
# The key and the record of handled events; a new volume takes over this folder's owner.
RUN install -d -m 700 -o 1000 -g 1000 /data
VOLUME /data
USER 1000:1000
WORKDIR /data
ENTRYPOINT ["node", "/quorum/dist/src/cli.js"]
CMD ["bot"]
