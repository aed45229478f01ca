// SPDX-License-Identifier: Apache-2.0

/// The interfaces and values of the services for share groups.
@NullMarked
package dev.weir.broker.service.share.model;

import org.jspecify.annotations.NullMarked;
