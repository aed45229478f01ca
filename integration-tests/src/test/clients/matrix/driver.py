# SPDX-License-Identifier: Apache-2.0
"""driver.py LIBRARY BOOTSTRAP: the Python clients of ClientMatrixIT. MatrixDriver describes the commands."""
import asyncio
import concurrent.futures
import importlib
import os
import sys

LIBRARY, BOOTSTRAP = sys.argv[1:]
lib = importlib.import_module(LIBRARY)


class Librdkafka:
    def version(self):
        return [lib.libversion()[0]]

    def open(self, role, topic, group, transactional_id, metadata_age_ms, session_timeout_ms):
        self.topic = topic
        config = {"bootstrap.servers": BOOTSTRAP, "client.id": topic, "reconnect.backoff.max.ms": 500,
                  "topic.metadata.refresh.interval.ms": metadata_age_ms}
        if role == "CONSUMER":
            self.consumer = lib.Consumer({**config, "group.id": group, "auto.offset.reset": "earliest",
                                          "enable.auto.commit": False, "session.timeout.ms": session_timeout_ms})
            self.consumer.subscribe([topic])
        elif role == "TRANSACTIONAL":
            self.group = lib.Consumer({"group.id": group}).consumer_group_metadata()
            self.producer = lib.Producer({**config, "transactional.id": transactional_id})
            self.producer.init_transactions()
        else:
            self.producer = lib.Producer({**config, "enable.idempotence": role == "IDEMPOTENT"})

    def send(self, partition, value):
        errors = []
        self.producer.produce(self.topic, value, partition=int(partition),
                              on_delivery=lambda error, _: errors.append(error))
        while not errors:
            self.producer.poll(1)
        if errors[0]:
            raise lib.KafkaException(errors[0])

    def begin(self):
        self.producer.begin_transaction()

    def offset(self, offset):
        self.producer.send_offsets_to_transaction([lib.TopicPartition(self.topic, 0, int(offset))], self.group)

    def commit(self):
        self.producer.commit_transaction()

    def abort(self):
        self.producer.abort_transaction()

    def poll(self):
        # One at a time, so that an error discards no record.
        message = self.consumer.poll(0.5)
        if message is not None and message.error():
            raise lib.KafkaException(message.error())
        return [] if message is None else [message.value().decode()]

    def checkpoint(self):
        for partition in self.consumer.commit(asynchronous=False):
            if partition.error:
                raise lib.KafkaException(partition.error)


def settings(role, topic, group, transactional_id, metadata_age_ms, session_timeout_ms):
    """Returns the constructor arguments, which kafka-python and aiokafka share."""
    common = dict(bootstrap_servers=BOOTSTRAP.split(","), client_id=topic, metadata_max_age_ms=int(metadata_age_ms))
    if role == "CONSUMER":
        return dict(common, group_id=group, auto_offset_reset="earliest", enable_auto_commit=False,
                    isolation_level="read_committed", session_timeout_ms=int(session_timeout_ms))
    return dict(common, acks="all", enable_idempotence=role != "PLAIN",
                transactional_id=transactional_id if role == "TRANSACTIONAL" else None)


def values(batches):
    return [record.value.decode() for batch in batches.values() for record in batch]


class KafkaPython:
    def version(self):
        return [lib.__version__]

    def open(self, role, topic, group, *rest):
        self.topic, self.group = topic, group
        config = settings(role, topic, group, *rest)
        config["api_version_auto_timeout_ms"] = 60000  # The default of 2 s is too short while all clients start.
        self.client = lib.KafkaConsumer(topic, **config) if role == "CONSUMER" else lib.KafkaProducer(**config)
        if role == "TRANSACTIONAL":
            try:
                self.client.init_transactions()
            except lib.errors.KafkaError as error:
                # A known client bug: see docs/reference/kafka-compatibility.md.
                if "Cancelled" not in str(error) or "node_id=bootstrap" not in str(error):
                    raise
                self.client.close(timeout=0)
                self.open(role, topic, group, *rest)

    def send(self, partition, value):
        self.client.send(self.topic, value.encode(), partition=int(partition)).get()

    def begin(self):
        self.client.begin_transaction()

    def offset(self, offset):
        offsets = {lib.TopicPartition(self.topic, 0): lib.OffsetAndMetadata(int(offset), "", -1)}
        self.client.send_offsets_to_transaction(offsets, self.group)

    def commit(self):
        self.client.commit_transaction()

    def abort(self):
        self.client.abort_transaction()

    def poll(self):
        return values(self.client.poll(500))

    def checkpoint(self):
        self.client.commit()


class Aiokafka:
    def version(self):
        return [lib.__version__]

    async def open(self, role, topic, group, *rest):
        self.topic, self.group = topic, group
        config = settings(role, topic, group, *rest)
        self.client = lib.AIOKafkaConsumer(topic, **config) if role == "CONSUMER" else lib.AIOKafkaProducer(**config)
        await self.client.start()

    async def send(self, partition, value):
        await self.client.send_and_wait(self.topic, value.encode(), partition=int(partition))

    async def begin(self):
        await self.client.begin_transaction()

    async def offset(self, offset):
        await self.client.send_offsets_to_transaction({lib.TopicPartition(self.topic, 0): int(offset)}, self.group)

    async def commit(self):
        await self.client.commit_transaction()

    async def abort(self):
        await self.client.abort_transaction()

    async def poll(self):
        return values(await self.client.getmany(timeout_ms=500))

    async def checkpoint(self):
        await self.client.commit()


async def respond(name, call, arguments):
    try:
        result = await (call(*arguments) if asyncio.iscoroutinefunction(call) else asyncio.to_thread(call, *arguments))
        print(name, "ok", *(result or []), flush=True)
    except Exception as error:
        print(name, "error", *repr(error).split(), flush=True)


async def main():
    # Every instance may block a thread.
    asyncio.get_running_loop().set_default_executor(concurrent.futures.ThreadPoolExecutor(100))
    new_instance = {"confluent_kafka": Librdkafka, "kafka": KafkaPython, "aiokafka": Aiokafka}[LIBRARY]
    instances, tasks = {}, {}
    while line := await asyncio.to_thread(sys.stdin.readline):
        name, command, *arguments = line.split()
        call = getattr(instances.setdefault(name, new_instance()), command)
        tasks[name] = asyncio.create_task(respond(name, call, arguments))
    os._exit(0)


asyncio.run(main())
