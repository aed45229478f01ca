// SPDX-License-Identifier: Apache-2.0
/// The wire format of Kafka's protocol. [KafkaApi] lists the supported requests and versions, and
/// [KafkaFrameCodec] encodes and decodes frames.
///
/// The message classes are Kafka's own generated classes (`org.apache.kafka.common.message`). They
/// are not a public Kafka API, so only the Kafka protocol adapter and `weir migrate` may reference
/// them. This package opens no sockets and depends on no other Weir package.
@NullMarked
package dev.weir.broker.kafka.protocol;

import org.jspecify.annotations.NullMarked;
