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
    const outputs = [{ topic: { name: invoices }, records: { records } }];
    stream.write({ result: { deliveryId: delivery.deliveryId, outputs } });
  }
}

// If the stream fails, the transfer may or may not have been made, but never half of it.
async function transfer(transactions, topic, source, target, amount) {
  const entries = [[source, `-${amount}`], [target, `+${amount}`]];
  const records = entries.map(([account, change]) => ({ key: Buffer.from(account), value: Buffer.from(change) }));
  const stream = transactions.transact({ deadline: Date.now() + 60_000 });
  stream.write({ start: { transactionalId: `transfers-${source}` } });
  stream.write({ write: { topic: { name: topic }, records: { records } } });
  stream.end({ commit: {} });
  const [, { ended }] = await stream.toArray();
  if (!ended.committed) throw new Error(`aborted: ${ended.error.message}`);
  console.log("committed");
}

async function main([command, addresses, ...rest]) {
  const Service = command === "transfer" ? TransactionService : GroupService;
  const nodes = addresses.split(",").map((address) => new Service(address, credentials.createInsecure(), options));
  if (command === "transfer") return transfer(nodes[0], ...rest);
  // A new stream, on any node, resumes after the last committed result.
  for (let attempt = 0; ; attempt++) {
    try {
      await bill(nodes[attempt % nodes.length], ...rest);
    } catch (error) {
      if (![status.UNAVAILABLE, status.ABORTED, status.DEADLINE_EXCEEDED].includes(error.code)) throw error;
      console.error("retrying after", error.message);
      await sleep(200);
    }
  }
}

main(process.argv.slice(2));
