// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.security.AuditEvent;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.authn.LoginResult.Login;
import dev.weir.broker.foundation.security.authn.LoginResult.Rejected;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports logins and their failures to the audit log, the metrics and the node's log. Thread-safe.
record LoginRecorder(AuditLog audit, NodeMetrics metrics) {

    private static final Logger LOG = LoggerFactory.getLogger(LoginRecorder.class);

    /// @param isRepeated whether the connection has logged in with the same credentials before
    void succeeded(ClientInfo client, Login login, boolean isRepeated) {
        var mechanism = login.mechanism().label();
        metrics.login(mechanism);
        if (!isRepeated) {
            audit.record(
                    new AuditEvent(
                            AuditEvent.Type.LOGIN,
                            login.principal().name(),
                            client.host(),
                            client.protocol(),
                            // A user may have the same name as a super user or a node.
                            login.principal() instanceof Principal.User
                                    ? mechanism
                                    : mechanism + " (super user)",
                            ""));
        }
    }

    void failed(ClientInfo client, Mechanism mechanism, Rejected rejected) {
        var cause = rejected.failure().label();
        metrics.loginFailed(mechanism.label(), cause);
        audit.record(
                new AuditEvent(
                        AuditEvent.Type.LOGIN_FAILED,
                        rejected.user(),
                        client.host(),
                        client.protocol(),
                        mechanism.label(),
                        cause));
        // Warnings are rate-limited.
        LOG.atWarn()
                .addKeyValue("client", client.host())
                .addKeyValue("protocol", client.protocol())
                .addKeyValue("mechanism", mechanism.label())
                .addKeyValue("user", rejected.user())
                .addKeyValue("cause", cause)
                .log("Refused a login");
    }
}
