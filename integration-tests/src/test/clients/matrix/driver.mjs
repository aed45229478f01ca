// SPDX-License-Identifier: Apache-2.0
// driver.mjs LIBRARY BOOTSTRAP: the Node.js clients of ClientMatrixIT. MatrixDriver describes the commands.
import { AsyncLocalStorage } from "node:async_hooks";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";

const library = process.argv[2];
const brokers = process.argv[3].split(",");
const lib = await import(library);
// With their default numbers of retries, both libraries give up before a failover has finished.
const retries = 12;

class Instance {
  received = [];
  positions = new Map();

  version() {
    return [JSON.parse(readFileSync(`${import.meta.dirname}/node_modules/${library}/package.json`)).version];
  }

  async commit() {
    await this.transaction.commit();
  }

  async abort() {
    await this.transaction.abort();
  }

  async poll() {
    if (this.received.length === 0) await setTimeout(100);
    const records = this.received.splice(0);
    for (const { partition, offset } of records) this.positions.set(partition, BigInt(offset) + 1n);
    return records.map((record) => record.value);
  }
}

class KafkaJs extends Instance {
  async open(role, topic, groupId, transactionalId, metadataAgeMs, sessionTimeoutMs) {
    const sessionTimeout = Number(sessionTimeoutMs);
    Object.assign(this, { topic, groupId });
    const retry = { retries, maxRetryTime: 2000 };
    const logCreator = () => (entry) => console.error(topic, JSON.stringify(entry.log));
    const kafka = new lib.Kafka({ brokers, clientId: topic, connectionTimeout: 10000, retry, logCreator });
    const common = { metadataMaxAge: Number(metadataAgeMs), retry };
    if (role === "CONSUMER") {
      this.consumer = kafka.consumer({ ...common, groupId, sessionTimeout, maxWaitTimeInMs: 500 });
      this.consumer.on(this.consumer.events.CRASH, ({ payload }) => {
        if (!payload.restart) this.crash = payload.error;
      });
      await this.consumer.connect();
      await this.consumer.subscribe({ topic, fromBeginning: true });
      const eachMessage = async ({ partition, message }) => this.received.push({ ...message, partition });
      await this.consumer.run({ autoCommit: false, eachMessage });
    } else {
      const transactional = role === "TRANSACTIONAL" && { transactionalId, maxInFlightRequests: 1 };
      this.producer = kafka.producer({ ...common, ...transactional, idempotent: role !== "PLAIN" });
      await this.producer.connect();
    }
  }

  async send(partition, value) {
    const messages = [{ partition: Number(partition), value }];
    await (this.transaction ?? this.producer).send({ topic: this.topic, messages });
  }

  async begin() {
    this.transaction = await this.producer.transaction();
  }

  async offset(offset) {
    const topics = [{ topic: this.topic, partitions: [{ partition: 0, offset }] }];
    await this.transaction.sendOffsets({ consumerGroupId: this.groupId, topics });
  }

  async checkpoint() {
    await this.consumer.commitOffsets(
      [...this.positions].map(([partition, offset]) => ({ topic: this.topic, partition, offset: String(offset) })),
    );
  }
}

class Platformatic extends Instance {
  async open(role, topic, groupId, transactionalId, metadataAgeMs, sessionTimeoutMs) {
    const sessionTimeout = Number(sessionTimeoutMs);
    Object.assign(this, { topic, groupId });
    // "timeout" is also the transaction timeout.
    const common = { bootstrapBrokers: brokers, clientId: topic, retries, timeout: 60000 };
    common.metadataMaxAge = Math.min(Number(metadataAgeMs), lib.defaultBaseOptions.metadataMaxAge);
    this.consumer = new lib.Consumer({ ...common, groupId, sessionTimeout, maxWaitTime: 500 });
    this.consumer.on("client:performWithRetry:failed", (operation, _, errors) =>
      console.error(new Date(), topic, operation, "failed:", errors.map(describe)),
    );
    if (role === "CONSUMER") {
      const options = { topics: [topic], mode: "committed", fallbackMode: "earliest", autocommit: false };
      const stream = await this.consumer.consume(options);
      stream.on("data", (record) => this.received.push(record)).on("error", (error) => (this.crash = error));
    } else {
      const transactional = role === "TRANSACTIONAL" && { transactionalId };
      this.producer = new lib.Producer({ ...common, ...transactional, idempotent: role !== "PLAIN" });
    }
  }

  async send(partition, value) {
    const messages = [{ topic: this.topic, partition: Number(partition), value: Buffer.from(value) }];
    // The library ignores the producer's own option, and would use acks=1.
    await (this.transaction ?? this.producer).send({ messages, acks: -1 });
  }

  async begin() {
    this.transaction = await this.producer.beginTransaction();
  }

  // The library takes the offset and the group's coordinator from a consumed record, so this builds one.
  async offset(offset) {
    const { topic, groupId } = this;
    await this.transaction.addConsumer(this.consumer);
    this.admin ??= new lib.Admin({ bootstrapBrokers: brokers, clientId: "admin", retries });
    const [{ nodeId }] = await this.admin.findCoordinator({ keyType: 0, keys: [groupId] });
    const consumer = { groupId, generationId: -1, memberId: "", coordinatorId: nodeId };
    await this.transaction.addOffset({ topic, partition: 0, offset: BigInt(offset) - 1n, metadata: { consumer } });
  }

  async checkpoint() {
    const { topic } = this;
    const offsets = [...this.positions].map(([partition, offset]) => ({ topic, partition, offset, leaderEpoch: -1 }));
    await this.consumer.commit({ offsets });
  }
}

const describe = (error) => (error.errors?.length ? describe(error.errors.at(-1)) : String(error));

// An uncaught exception would end an application. Here it ends only the instance that caused it.
const current = new AsyncLocalStorage();
process.on("uncaughtException", (error) => {
  console.error(error);
  if (!current.getStore()) process.exit(1);
  current.getStore().crash = error;
});

const instances = {};
for await (const line of createInterface({ input: process.stdin })) {
  const [name, command, ...args] = line.split(" ");
  const instance = (instances[name] ??= library === "kafkajs" ? new KafkaJs() : new Platformatic());
  current.run(instance, async () => {
    try {
      if (instance.crash) throw instance.crash;
      console.log([name, "ok", ...((await instance[command](...args)) ?? [])].join(" "));
    } catch (error) {
      console.log(name, "error", describe(error).replace(/\s+/g, " "));
    }
  });
}
process.exit();
