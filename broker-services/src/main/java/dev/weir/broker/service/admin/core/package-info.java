// SPDX-License-Identifier: Apache-2.0

/// Decision logic of the administrative services, without I/O, threads or clocks.
@NullMarked
package dev.weir.broker.service.admin.core;

import org.jspecify.annotations.NullMarked;
