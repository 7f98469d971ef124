# A server in a container, from the package that `npm install` gives:
#
#   docker build --tag shoal .
#   docker run --env MYSQL_ROOT_PASSWORD=secret --publish 3306:4000 --volume shoal:/data shoal
#
# scripts/docker-entrypoint.sh tells which variables it understands.

FROM node:26-slim AS package
WORKDIR /source
COPY . .
RUN mkdir /package && npm pack --pack-destination /package

FROM node:26-slim
COPY --from=package /package /package
RUN npm install --global --ignore-scripts --no-audit --no-fund /package/shoal-*.tgz && npm cache clean --force && \
    mkdir --mode=700 /data && chown node:node /data
COPY scripts/docker-entrypoint.sh /usr/local/bin/shoal-entrypoint
USER node
VOLUME /data
EXPOSE 4000 10081
ENV NODE_OPTIONS=--v8-pool-size=0 SHOAL_SERVER_HOST=0.0.0.0 SHOAL_SERVER_DATA_DIR=/data
HEALTHCHECK --interval=2s --start-period=30s \
  CMD ["node", "--eval", "http.get('http://127.0.0.1:' + (process.env.SHOAL_SERVER_STATUS_PORT || 10081) + '/health', ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1))"]
ENTRYPOINT ["shoal-entrypoint"]
CMD ["start"]
