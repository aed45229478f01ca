// SPDX-License-Identifier: Apache-2.0

/// Reads the protobuf responses that the resend service needs.
@NullMarked
package dev.weir.broker.service.resend.wire;

import org.jspecify.annotations.NullMarked;
