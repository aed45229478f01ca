// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.cli.argument.UserNameConverter;
import dev.weir.cli.output.JsonBuilder;

import picocli.CommandLine.Parameters;

import java.util.List;

/// The base class of the commands that change one user.
abstract class AbstractUserCommand extends AbstractSecurityCommand {

    @Parameters(
            paramLabel = "NAME",
            converter = UserNameConverter.class,
            description = "The user's name.")
    String name = "";

    /// Prints the cluster's warnings, and then the result as JSON or as `text`.
    final void printChange(List<String> warnings, String text) {
        warn(warnings);
        print(JsonBuilder.object().put("user", name).put("warnings", warnings), text);
    }
}
