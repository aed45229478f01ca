SELECT customer, orders, total FROM customer_totals;
