// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

/// A connection over which a program joined a group. When it ends, nobody waits for the program if
/// it cannot have heard of its membership.
///
/// **Threading:** the connection's event loop.
final class JoinGroupConnection implements AutoCloseable {

    private Runnable action = () -> {};

    /// Of several joins the last one counts.
    void setOnClose(Runnable next) {
        action = next;
    }

    @Override
    public void close() {
        action.run();
    }
}
