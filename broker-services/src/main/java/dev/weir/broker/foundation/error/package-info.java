// SPDX-License-Identifier: Apache-2.0

/// The protocol-independent errors that a node returns to clients.
///
/// [dev.weir.broker.foundation.error.ErrorReason] lists the error codes and is the source of
/// `docs/reference/errors.md`. An [ApiError] adds a message and details to a reason, and an
/// [ApiException] carries it to the protocol adapter, which encodes it for the wire. The
/// `...Errors` classes create errors from internal results.
@NullMarked
package dev.weir.broker.foundation.error;

import org.jspecify.annotations.NullMarked;
