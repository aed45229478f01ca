// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.config.LoggingLevel;
import dev.weir.broker.logging.ExitMessageStream;
import dev.weir.broker.logging.Logging;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/// The program: finds the command, runs it, and turns every failure into one line and an exit code.
///
/// | exit code | meaning |
/// |---:|---|
/// | 0 | done |
/// | 1 | not done; one line on standard error says why and what to do |
/// | 2 | the command line was not understood |
/// | 141 | whoever read standard output went away |
@Command(
        name = "weir",
        mixinStandardHelpOptions = true,
        versionProvider = VersionProvider.class,
        description = "A replicated log that you call over gRPC.",
        footer = {
            "",
            "Begin with:   weir quickstart",
            "Then:         weir dev, and in another terminal: weir topic create orders",
            "More:         weir COMMAND --help"
        })
public final class Weir implements Callable<Integer>, Subcommand.Group {

    /// What the JVM puts where it cannot read an argument's bytes. Different arguments become the
    /// same one: a group would share its offsets with others.
    private static final char UNREADABLE = '\uFFFD';

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    /// Runs one command and ends the process with its exit code.
    public static void main(String[] args) {
        // Some languages have other digits and another lower case of I. What programs read, and the
        // names and contents of files, are the same everywhere.
        Locale.setDefault(Locale.ROOT);
        // A node sets up logging from its configuration; everything else is silent unless asked.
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
    /// @param out for what scripts read
    /// @param err for what people read
    /// @param words what was typed behind `weir`
    /// @return the exit code
    static int run(PrintWriter out, PrintWriter err, String... words) {
        var args = withHelpAsOption(words);
        for (var i = 0; i < args.length; i++) {
            if (args[i].indexOf(UNREADABLE) >= 0) {
                return CliErrorHandler.onUndecodableArgument(i + 1, args[i], err);
            }
        }
        var node = ServerCommand.tryParseFast(args);
        if (node.isPresent()) {
            try {
                return node.get().serve(out);
            } catch (Exception e) {
                return CliErrorHandler.onFailure(e, err);
            }
        }
        if (args.length == 1 && args[0].equals("--version")) {
            // A quarter of the time would be picocli's.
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
        return commandLine.execute(args);
    }

    /// `weir help topic create` is `weir topic create --help`.
    private static String[] withHelpAsOption(String... words) {
        return words.length > 0 && words[0].equals("help")
                ? Stream.concat(Stream.of(words).skip(1), Stream.of("--help"))
                        .toArray(String[]::new)
                : words;
    }

    /// The program as far as these arguments need it; without arguments, all of it.
    static CommandLine commandLine(String... args) {
        var weir = new Weir();
        var commandLine = new CommandLine(weir);
        Subcommand.add(commandLine, weir.subcommands(), List.of(args));
        return commandLine;
    }

    @Override
    public List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("quickstart", QuickstartCommand::new),
                new Subcommand("dev", DevCommand::new),
                new Subcommand("format", FormatCommand::new),
                new Subcommand("server", ServerCommand::new),
                new Subcommand("topic", TopicCommand::new),
                new Subcommand("produce", ProduceCommand::new),
                new Subcommand("consume", ConsumeCommand::new),
                new Subcommand("explain", ExplainCommand::new),
                new Subcommand("group", GroupCommand::new),
                new Subcommand("cluster", ClusterCommand::new),
                new Subcommand("broker", BrokerCommand::new),
                new Subcommand("log", LogCommand::new),
                new Subcommand("discard-history", DiscardHistoryCommand::new),
                new Subcommand("migrate", MigrateCommand::new),
                new Subcommand("bench", BenchCommand::new),
                new Subcommand("proto", ProtoCommand::new),
                new Subcommand("completion", CompletionCommand::new));
    }

    /// Without a command there is nothing to do but to say what there is.
    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return CommandLine.ExitCode.USAGE;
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
