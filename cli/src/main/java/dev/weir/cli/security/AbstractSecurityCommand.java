// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.SecurityAdmin;
import dev.weir.client.WeirClient;
import dev.weir.common.text.TextEscaper;

import java.util.List;

/// The base class of the commands for users, ACLs and quotas.
abstract class AbstractSecurityCommand extends ClientCommand {
    /// Runs the command.
    abstract void run(SecurityAdmin security);

    @Override
    protected final void run(WeirClient client) {
        run(client.admin().security());
    }

    /// Prints warnings on standard error.
    final void warn(List<String> warnings) {
        warnings.forEach(warning -> err().println("warning: " + TextEscaper.controls(warning)));
        err().flush();
    }

    /// Prints the result as JSON or as one line of text, as `--output` selects.
    final void print(JsonBuilder json, String text) {
        out().println(isJsonOutput() ? json : TextEscaper.controls(text));
    }
}
