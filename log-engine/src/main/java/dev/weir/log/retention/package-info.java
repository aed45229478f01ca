// SPDX-License-Identifier: Apache-2.0
/// Decides which segments of a log have exceeded `retention.ms` or `retention.bytes`. In the
/// replica engine, `RetentionEnforcer` has the log delete them.
@NullMarked
package dev.weir.log.retention;

import org.jspecify.annotations.NullMarked;
