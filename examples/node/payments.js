// SPDX-License-Identifier: Apache-2.0
// Uses transactions with only grpc-js and the .proto files. NODES is HOST:PORT[,HOST:PORT..]
//
//   bill NODES ORDERS INVOICES GROUP      writes exactly one invoice for each order
//   transfer NODES TOPIC FROM TO AMOUNT   writes a debit and a credit, both or neither
const { setTimeout: sleep } = require("node:timers/promises");
const { credentials, loadPackageDefinition, status } = require("@grpc/grpc-js");
const { loadSync } = require("@grpc/proto-loader");

const includeDirs = ["src/main/proto", "target/proto-imports"].map(dir => `${__dirname}/../../api-proto/${dir}`);
const protos = loadSync("weir/v1/transaction.proto", { includeDirs, defaults: true, oneofs: true, longs: Number });
const { GroupService, TransactionService } = loadPackageDefinition(protos).weir.v1;
// Detects a node that fails without closing the connection, and reconnects quickly after a restart.
const options = { "grpc.keepalive_time_ms": 10_000, "grpc.max_reconnect_backoff_ms": 1_000 };

// The node writes each result and commits the offsets of its delivery in one transaction.
async function bill(groups, orders, invoices, group) {
  const stream = groups.consume();
  stream.write({ start: { group, subscription: { topics: [orders] } } });
  for await (const delivery of stream) {
    const records = delivery.records.map(({ key, value }) => ({ key, value: Buffer.from(`invoice for ${value}`) }));
    // A keepalive delivery has no records.
    const outputs = records.length ? [{ topic: { name: invoices }, records: { records } }] : [];
    stream.write({ result: { deliveryId: delivery.deliveryId, outputs } });
  }
}

// Makes the transfer once. After a broken stream, it first finds out whether the commit took effect.
async function transfer(nodes, topic, source, target, amount) {
  const entries = [[source, `-${amount}`], [target, `+${amount}`]];
  const records = entries.map(([account, change]) => ({ key: Buffer.from(account), value: Buffer.from(change) }));
  const transactionalId = `transfers-${source}`;
  let inDoubt = null; // The identity of the transaction whose outcome is not known yet.

  async function attempt(transactions) {
    const stream = transactions.transact({ deadline: Date.now() + 60_000 });
    const responses = stream.iterator();
    async function send(request) {
      stream.write(request);
      return (await responses.next()).value;
    }
    let outcome = inDoubt && (await send({ commit: { transactionalId, producer: inDoubt } }));
    if (!outcome?.ended.committed) {
      inDoubt = null;
      inDoubt = (await send({ start: { transactionalId } })).started.producer;
      stream.write({ write: { topic: { name: topic }, records: { records } } });
      outcome = await send({ commit: {} });
    }
    inDoubt = null;
    stream.end();
    return outcome.ended;
  }

  while (true) {
    const { committed, error } = await onAnyNode(nodes, attempt);
    if (committed) return console.log("committed");
    if (error.code !== status.ABORTED) throw new Error(`aborted: ${error.message}`);
  }
}

// Retries a failed call on the next node. It may have taken effect, so it must be safe to repeat.
async function onAnyNode(nodes, call, ...rest) {
  while (true) {
    try {
      return await call(nodes[0], ...rest);
    } catch (error) {
      const reason = error.metadata?.get("weir-reason")[0];
      const retriable = [status.UNAVAILABLE, status.ABORTED, status.DEADLINE_EXCEEDED];
      if (!reason) retriable.push(status.CANCELLED, status.INTERNAL, status.UNKNOWN); // From a proxy or the transport.
      const isBusy = ["NODE_OVERLOADED", "QUOTA_EXCEEDED"].includes(reason);
      if (!isBusy && !retriable.includes(error.code)) throw error;
      console.error("retrying after", reason ?? "", error.message);
      nodes.push(nodes.shift());
      await sleep(200);
    }
  }
}

async function main([command, addresses, ...rest]) {
  const Service = command === "transfer" ? TransactionService : GroupService;
  const nodes = addresses.split(",").map((address) => new Service(address, credentials.createInsecure(), options));
  if (command === "transfer") await transfer(nodes, ...rest);
  else await onAnyNode(nodes, bill, ...rest); // A new stream resumes after the last committed result.
}

main(process.argv.slice(2));
