// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import java.util.UUID;

/// A metadata record that removes a topic's [RemoteLogTombstone].
public record RemoteLogTombstoneRemoved(UUID topicId) implements RemoteLogRecord {}
