// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.model;

/// The services for share groups that a node gives to its protocol adapters and diagnostics.
public record ShareServices(
        ShareService members, ShareAdminService admin, DeadLetterService deadLetters) {}
