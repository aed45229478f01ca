// SPDX-License-Identifier: Apache-2.0
/// Downloads and caches the records of tiered topics for consumers.
@NullMarked
package dev.weir.broker.service.remote.read;

import org.jspecify.annotations.NullMarked;
