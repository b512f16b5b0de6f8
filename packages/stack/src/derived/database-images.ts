const databaseImage =
  /(^|\/)(postgres(ql)?|postgis|pgvector|timescaledb(-ha)?|mysql|mariadb|mongo(db)?|clickhouse(-server)?|cockroach)([:@]|$)/

const otherStoreImage =
  /(^|\/)(elasticsearch|opensearch|influxdb|couchdb|neo4j|meilisearch|qdrant|minio|rabbitmq|etcd|prometheus|redis|valkey|kubo)([:@]|$)/

/** Whether an image is a well-known program whose new version may convert its files. */
export function isStoreImage(image: string): boolean {
  return isDatabaseImage(image) || otherStoreImage.test(image)
}

/** Whether an image is a well-known database whose clients may migrate its schema. */
export function isDatabaseImage(image: string): boolean {
  return databaseImage.test(image)
}
