CREATE TABLE orders (
  id integer PRIMARY KEY,
  customer text NOT NULL,
  amount numeric(10, 2) NOT NULL
);

-- Flink subtracts the old values of an updated or deleted row, so PostgreSQL must log them.
ALTER TABLE orders REPLICA IDENTITY FULL;

INSERT INTO orders VALUES (1, 'alice', 12.50), (2, 'bob', 8.00), (3, 'alice', 30.00);
