CREATE TABLE orders (
  id INT,
  customer STRING,
  amount DECIMAL(10, 2),
  PRIMARY KEY (id) NOT ENFORCED
) WITH (
  'connector' = 'kafka',
  'topic' = 'shop.public.orders',
  'properties.bootstrap.servers' = '${BOOTSTRAP}',
  'scan.startup.mode' = 'earliest-offset',
  'format' = 'debezium-json'
);

-- Flink derives Avro schemas from the columns, and registers them as customer-totals-key and customer-totals-value.
CREATE TABLE customer_totals (
  customer STRING,
  orders BIGINT,
  total DECIMAL(12, 2),
  PRIMARY KEY (customer) NOT ENFORCED
) WITH (
  'connector' = 'upsert-kafka',
  'topic' = 'customer-totals',
  'properties.bootstrap.servers' = '${BOOTSTRAP}',
  'key.format' = 'avro-confluent',
  'key.avro-confluent.url' = '${REGISTRY}',
  'value.format' = 'avro-confluent',
  'value.avro-confluent.url' = '${REGISTRY}',
  -- A query ends when it has read the records that exist at its start.
  'scan.bounded.mode' = 'latest-offset'
);
