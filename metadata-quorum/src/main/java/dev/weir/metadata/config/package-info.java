// SPDX-License-Identifier: Apache-2.0
/// Reads the dynamic configuration from the cluster metadata. [ConfigResolver] determines the value
/// in effect for a topic, broker or group. The keys are defined in `dev.weir.common.config`.
///
/// This package holds no state. It depends on metadata records and images, and is used by the
/// controller and the brokers.
@NullMarked
package dev.weir.metadata.config;

import org.jspecify.annotations.NullMarked;
