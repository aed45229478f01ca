// SPDX-License-Identifier: Apache-2.0
// Produces and consumes orders with only grpc-js and the .proto files. NODES is HOST:PORT[,HOST:PORT..]
//
//   produce NODES TOPIC          sends each line of stdin as an order, keyed by its first word (the customer)
//   consume NODES TOPIC GROUP    prints orders; consumers in the same group share the partitions
const { readFileSync } = require("node:fs");
const { isIP } = require("node:net");
const { createInterface } = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");
const { checkServerIdentity } = require("node:tls");
const { promisify } = require("node:util");
const { credentials, loadPackageDefinition, status } = require("@grpc/grpc-js");
const { loadSync } = require("@grpc/proto-loader");

const includeDirs = ["src/main/proto", "target/proto-imports"].map(dir => `${__dirname}/../../api-proto/${dir}`);
// Without `defaults`, partition 0 and offset 0 are undefined. Without `longs`, an offset is an object.
const loaderOptions = { includeDirs, defaults: true, oneofs: true, longs: Number };
const protos = loadSync(["weir/v1/produce.proto", "weir/v1/group.proto"], loaderOptions);
const { ProduceService, GroupService } = loadPackageDefinition(protos).weir.v1;

// Yields a sequence for each order. Each has its own epoch, so it starts at 0 in whichever partition it goes to.
async function* sequences(nodes) {
  const init = ({ producer }) => promisify(producer.initProducer).call(producer, {}, { deadline: Date.now() + 30_000 });
  while (true) {
    const { producerId } = await onAnyNode(nodes, init);
    for (let producerEpoch = 0; producerEpoch < 32_767; producerEpoch++) yield { producerId, producerEpoch };
  }
}

// Returns once all in-sync replicas have the order on disk. Calls with the same sequence store it once.
async function produce({ producer }, topic, sequence, customer, order) {
  const record = { key: Buffer.from(customer), value: Buffer.from(order) };
  const request = { topic: { name: topic }, records: { records: [record], sequence } };
  await promisify(producer.append).call(producer, request, { deadline: Date.now() + 30_000 });
}

// Calls `handle` for every order, at least once and in order for each customer.
async function consume({ groups }, topic, group, handle) {
  const stream = groups.consume();
  stream.write({ start: { group, subscription: { topics: [topic] } } });
  for await (const delivery of stream) {
    for (const record of delivery.records) await handle(record.value.toString()); // A keepalive delivery has none.
    stream.write({ processed: delivery.deliveryId }); // Commits the offsets.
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

// Uses TLS and the certificate in the directory $WEIR_PROFILE, if that is set.
function connect(Service, address, profile = process.env.WEIR_PROFILE) {
  const options = {
    "grpc.keepalive_time_ms": 10_000, // Detects a node that fails without closing the connection.
    "grpc.max_reconnect_backoff_ms": 1_000, // Reconnects quickly after a node restarts.
  };
  if (!profile) return new Service(address, credentials.createInsecure(), options);
  const files = ["ca.crt", "tls.key", "tls.crt"].map((name) => readFileSync(`${profile}/${name}`));
  const host = address.replace(/:\d+$|[[\]]/g, "");
  // grpc-js sends the host as the TLS server name, where Node.js refuses an IP address.
  if (isIP(host)) options["grpc.ssl_target_name_override"] = "ip.invalid";
  const verify = { checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate) };
  return new Service(address, credentials.createSsl(...files, verify), options);
}

async function main([command, addresses, topic, group]) {
  const nodes = addresses.split(",").map((address) => ({
    producer: connect(ProduceService, address),
    groups: connect(GroupService, address),
  }));
  if (command === "consume") await onAnyNode(nodes, consume, topic, group, console.log);
  const unused = sequences(nodes);
  for await (const line of createInterface({ input: process.stdin }))
    await onAnyNode(nodes, produce, topic, (await unused.next()).value, line.split(" ")[0], line);
}

main(process.argv.slice(2));
