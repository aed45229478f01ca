INSERT INTO customer_totals
SELECT customer, COUNT(*), SUM(amount) FROM orders GROUP BY customer;
