# SPDX-License-Identifier: Apache-2.0
"""The librdkafka client of TransactionalUpgradeIT, which describes its arguments and output."""

import itertools
import select
import sys

from confluent_kafka import Producer

bootstrap, topic = sys.argv[1:]
producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic})
producer.init_transactions()
for number in itertools.count():
    producer.begin_transaction()
    for partition in range(3):
        producer.produce(topic, str(number), partition=partition)
    producer.commit_transaction()
    print(number, flush=True)
    if select.select([sys.stdin], [], [], 0.02)[0]:
        break
