// SPDX-License-Identifier: Apache-2.0
/// The lowest of the four layers of the broker: configuration, errors, networking, security,
/// resource limits, access to the metadata, logging and metrics. It depends on no other layer.
@NullMarked
package dev.weir.broker.foundation;

import org.jspecify.annotations.NullMarked;
