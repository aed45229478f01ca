// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.encoding;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;

/// The parts of a record that can be encoded with a schema. Readers must not move the positions.
public record KeyAndValue(@Nullable ByteBuffer key, @Nullable ByteBuffer value) {}
