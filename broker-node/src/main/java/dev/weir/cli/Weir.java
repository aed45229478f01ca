// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.config.LoggingLevel;
import dev.weir.broker.foundation.logging.ExitMessageStream;
import dev.weir.broker.foundation.logging.Logging;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.Subcommand;
import dev.weir.cli.server.ServerCommand;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.UsageMessageSpec;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// The entry point of the `weir` binary. It parses the arguments, runs the subcommand, and converts
/// any failure into a one-line message and an exit code.
///
/// | Exit code | Meaning |
/// |---:|---|
/// | 0 | Success |
/// | 1 | Failure; one line on standard error gives the cause and the remedy |
/// | 2 | Invalid arguments |
/// | 78 | `weir server` is misconfigured; see `ServerExitCode` |
/// | 141 | Standard output was closed by its reader (broken pipe) |
@Command(
        name = "weir",
        mixinStandardHelpOptions = true,
        versionProvider = VersionProvider.class,
        description = "A replicated log that serves gRPC and the Kafka protocol.",
        commandListHeading = "",
        footer = {
            "",
            "Begin with:   weir quickstart",
            "Then:         weir dev, and in another terminal: weir topic create orders",
            "More:         weir COMMAND --help"
        })
public final class Weir extends Subcommand.Group {

    /// The character that the JVM substitutes for undecodable bytes in an argument. Such arguments
    /// are rejected because distinct names would become equal, so that, for example, two groups
    /// would share offsets.
    private static final char UNREADABLE = '\uFFFD';

    /// Runs one command and exits with its exit code.
    public static void main(String[] args) {
        // Some locales use other digits or lower-case I differently. Machine-readable output, file
        // names and file contents must not depend on the locale.
        Locale.setDefault(Locale.ROOT);
        // A node configures logging from its configuration file. Other commands log only if
        // WEIR_LOG_LEVEL is set.
        var isNode = args.length > 0 && args[0].equals("server");
        if (!isNode) {
            configureLogging();
        }
        var stdout = new ErrorRecordingOutputStream(new FileOutputStream(FileDescriptor.out));
        var out = new PrintWriter(stdout, true, UTF_8);
        var stderr = new FileOutputStream(FileDescriptor.err);
        var err = new PrintWriter(isNode ? new ExitMessageStream(stderr) : stderr, true, UTF_8);
        int code;
        try {
            code = run(out, err, args);
        } catch (Error e) {
            // Without an explicit exit, a node's other threads would keep the process alive.
            code = CliErrorHandler.onFailure(e, err);
        }
        out.flush();
        var outputFailure = stdout.failure();
        System.exit(
                code == 0 && outputFailure != null
                        ? CliErrorHandler.onOutputFailure(outputFailure, err)
                        : code);
    }

    /// Runs one command.
    ///
    /// @param out receives machine-readable output
    /// @param err receives messages for the user
    /// @param words the command-line arguments
    /// @return the exit code
    public static int run(PrintWriter out, PrintWriter err, String... words) {
        var args = withHelpAsOption(words);
        for (var i = 0; i < args.length; i++) {
            if (args[i].indexOf(UNREADABLE) >= 0) {
                return CliErrorHandler.onUndecodableArgument(i + 1, args[i], err);
            }
        }
        var node = ServerCommand.tryParseFast(args);
        if (node.isPresent()) {
            return node.get().run(out, err);
        }
        if (args.length == 1 && args[0].equals("--version")) {
            // Bypass picocli, which would account for a quarter of the run time.
            Stream.of(new VersionProvider().getVersion()).forEach(out::println);
            return CommandLine.ExitCode.OK;
        }
        var commandLine = commandLine(args);
        commandLine.setOut(out);
        commandLine.setErr(err);
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        commandLine.setUsageHelpWidth(100);
        commandLine.setParameterExceptionHandler(CliErrorHandler::onBadCommandLine);
        commandLine.setExecutionExceptionHandler(
                (e, failedCommand, _) -> CliErrorHandler.onFailure(e, failedCommand.getErr()));
        return commandLine.execute(AttachedOptionValues.allow(commandLine, args));
    }

    /// Rewrites `weir help topic create` as `weir topic create --help`.
    private static String[] withHelpAsOption(String... words) {
        return words.length > 0 && words[0].equals("help")
                ? Stream.concat(Stream.of(words).skip(1), Stream.of("--help"))
                        .toArray(String[]::new)
                : words;
    }

    /// Builds the picocli model with only the subcommands that `args` need, or with all of them if
    /// there are no arguments.
    static CommandLine commandLine(String... args) {
        var weir = new Weir();
        var commandLine = new CommandLine(weir);
        commandLine
                .getHelpSectionMap()
                .put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, _ -> CommandCatalog.helpText());
        Subcommand.add(commandLine, weir.subcommands(), List.of(args));
        return commandLine;
    }

    @Override
    protected List<Subcommand> subcommands() {
        return CommandCatalog.subcommands();
    }

    private static void configureLogging() {
        var level = System.getenv("WEIR_LOG_LEVEL");
        if (level == null || level.isBlank()) {
            Logging.silence();
            return;
        }
        try {
            Logging.start(LoggingLevel.valueOf(level.toUpperCase(Locale.ROOT)));
        } catch (IllegalArgumentException e) {
            Logging.start(LoggingLevel.DEBUG);
        }
    }
}
