// SPDX-License-Identifier: Apache-2.0

/// Encodes the JSON records of gRPC producers with registered schemas.
@NullMarked
package dev.weir.broker.service.produce.encoding;

import org.jspecify.annotations.NullMarked;
