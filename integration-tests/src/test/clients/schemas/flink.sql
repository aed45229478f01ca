-- Writes Avro with two versions of a schema, and reads all records with the newer one. SchemaClientsIT replaces
-- CLIENT_OPTIONS with the options for TLS and the login.
CREATE TABLE old_payments (id INT, amount DECIMAL(10, 2), paid TIMESTAMP(3), tags ARRAY<STRING>) WITH (
  ${CLIENT_OPTIONS}
  'connector' = 'kafka',
  'topic' = 'shop-payments',
  'properties.bootstrap.servers' = '${BOOTSTRAP}',
  'scan.startup.mode' = 'earliest-offset',
  'scan.bounded.mode' = 'latest-offset',
  'format' = 'avro-confluent',
  'avro-confluent.url' = '${REGISTRY}'
);
CREATE TABLE payments (currency STRING) LIKE old_payments;

INSERT INTO old_payments VALUES (1, 12.50, TIMESTAMP '2026-03-01 14:30:00', ARRAY['card']);
INSERT INTO payments VALUES (2, 8.00, TIMESTAMP '2026-03-02 09:00:00', ARRAY['cash'], 'EUR');
SELECT id, amount, paid, tags[1], currency FROM payments;
