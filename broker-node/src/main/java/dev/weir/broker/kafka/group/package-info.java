// SPDX-License-Identifier: Apache-2.0

/// Kafka's requests about groups: to be a member, to say how far one got, and to look after groups.
@NullMarked
package dev.weir.broker.kafka.group;

import org.jspecify.annotations.NullMarked;
