using System.CommandLine;
using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Flags;
using Ballast.ComponentBase.Serving;

namespace Ballast.ComponentBase.Tests.Commands;

public sealed class CommandLineTests
{
    [Fact]
    public async Task Flags_take_upstreams_syntax()
    {
        Flag<string>? name = null;
        Flag<bool>? elect = null,
            profiling = null;
        Flag<IReadOnlyList<string>>? servers = null;
        Flag<TimeSpan>? delay = null;
        var root = Root(flags =>
        {
            name = flags.String("name", "default", "A name.");
            elect = flags.Bool("leader-elect", false, "Elect.");
            profiling = flags.Bool("profiling", true, "Profile.");
            servers = flags.StringSlice("servers", [], "Servers.");
            delay = flags.Duration("delay", TimeSpan.Zero, "Delay.");
        });
        Assert.Equal(
            0,
            await CommandLine.InvokeAsync(
                root,
                ["thing", "--name", "x", "--leader-elect", "--profiling=false", "--servers=a,b", "--servers", "c", "--delay=1m30s"]
            )
        );
        Assert.Equal("x", name!.Value);
        Assert.True(elect!.Value);
        Assert.False(profiling!.Value);
        Assert.Equal(["a", "b", "c"], servers!.Value);
        Assert.Equal(TimeSpan.FromSeconds(90), delay!.Value);
    }

    [Theory]
    [InlineData("--name=", "|a|False")]
    [InlineData("--name= --elect", "|a|True")]
    [InlineData("--name=x --name=", "|a|False")]
    [InlineData("--name=x=", "x=|a|False")]
    [InlineData("--servers= --unused= --labels= --name=x", "x||False")]
    [InlineData("--elect=", "default|a|True")]
    public async Task Nothing_after_the_equals_sign_is_the_empty_value(string arguments, string expected)
    {
        Func<string>? values = null;
        var root = Root(flags =>
        {
            var (name, servers) = (flags.String("name", "default", ""), flags.StringSlice("servers", ["a"], ""));
            var elect = flags.Bool("elect", false, "");
            flags.Map("labels", "");
            flags.Accepted("unused", "");
            values = () => $"{name.Value}|{string.Join(',', servers.Value)}|{elect.Value}";
        });
        Assert.Equal(0, await CommandLine.InvokeAsync(root, ["thing", .. arguments.Split(' ')]));
        Assert.Equal(expected, values!());
    }

    [Fact]
    public async Task A_flag_that_is_not_given_keeps_its_default_and_says_so()
    {
        Flag<string>? name = null;
        Assert.Equal(0, await CommandLine.InvokeAsync(Root(flags => name = flags.String("name", "default", "A name.")), ["thing"]));
        Assert.Equal("default", name!.Value);
        Assert.False(name.IsSet);
    }

    [Fact]
    public async Task Help_tells_types_and_defaults_as_upstreams_components_do()
    {
        var output = new StringWriter();
        var root = Root(flags =>
        {
            flags.String("lock", "leases", "Which.");
            flags.Duration("period", TimeSpan.FromSeconds(90), "How often.");
            flags.StringSlice("types", ["Hostname", "InternalIP"], "Kinds.");
            flags.Bool("elect", true, "Elect.");
            flags.Int("port", 0, "Where.");
        });
        Assert.Equal(
            0,
            await root.Parse(["thing", "--help"]).InvokeAsync(new() { Output = output }, TestContext.Current.CancellationToken)
        );
        var help = output
            .ToString()
            .Split('\n')
            .Select(l => string.Join(' ', l.Split(' ', StringSplitOptions.RemoveEmptyEntries)))
            .ToList();
        Assert.Contains("--lock <string> Which. (default \"leases\")", help);
        Assert.Contains("--period <duration> How often. (default 1m30s)", help);
        Assert.Contains("--types <strings> Kinds. (default [Hostname,InternalIP])", help);
        Assert.Contains("--elect Elect. (default true)", help);
        Assert.Contains("--port <int> Where.", help);
    }

    [Theory]
    [InlineData("--nam=x", "ballast thing: unknown flag \"--nam\", did you mean \"--name\"?")]
    [InlineData("--zzzzzzzzzzz", "ballast thing: unknown flag \"--zzzzzzzzzzz\"")]
    [InlineData("--count=many", "ballast thing: --count: \"many\" is not a whole number")]
    [InlineData("--count=", "ballast thing: --count: \"\" is not a whole number")]
    [InlineData("--name=", "ballast thing: --name: \"\" is not a value like web")]
    [InlineData("--delay=5", "ballast thing: --delay: \"5\" is not a duration like 15s or 1h30m")]
    [InlineData("stray", "ballast thing: unexpected argument \"stray\"")]
    public async Task What_cannot_be_parsed_is_named_in_one_sentence(string argument, string sentence)
    {
        var root = Root(flags =>
        {
            flags.NonEmptyString("name", "web", "A name.");
            flags.Int("count", 1, "A number.");
            flags.Duration("delay", TimeSpan.Zero, "Delay.");
        });
        var (code, error) = await CaptureAsync(() => CommandLine.InvokeAsync(root, ["thing", argument]));
        Assert.Equal(2, code);
        Assert.Equal(sentence, error.Split('\n')[0]);
    }

    [Theory]
    [InlineData("--tial 5 x", 2, "ballast logs: unknown flag \"--tial\", did you mean \"--tail\"?")]
    [InlineData("--tial=5", 2, "ballast logs: unknown flag \"--tial\", did you mean \"--tail\"?")]
    [InlineData("--tail 5 x", 0, "")]
    [InlineData("-- --tial", 0, "")]
    public async Task A_misspelt_flag_is_not_taken_for_an_argument(string arguments, int code, string sentence)
    {
        var logs = new Command("logs") { new Argument<string>("TARGET"), new Option<int>("--tail") };
        logs.SetAction(_ => 0);
        var result = await CaptureAsync(() => CommandLine.InvokeAsync(new RootCommand { logs }, ["logs", .. arguments.Split(' ')]));
        Assert.Equal((code, sentence), (result.Code, result.Error.Split('\n')[0]));
    }

    [Fact]
    public async Task An_argument_that_is_none_of_its_choices_is_named_in_one_sentence()
    {
        var command = new Command("completion") { new Argument<string>("SHELL").AcceptOnlyFromAmong("bash", "zsh") };
        command.SetAction(_ => 0);
        var (code, error) = await CaptureAsync(() => CommandLine.InvokeAsync(new RootCommand { command }, ["completion", "csh"]));
        Assert.Equal((2, "ballast completion: SHELL: \"csh\" is not one of bash, zsh"), (code, error.Split('\n')[0]));
    }

    [Theory]
    [InlineData("", "Usage:")]
    [InlineData("help", "Usage:")]
    [InlineData("help thing", "A thing.")]
    [InlineData("version", "^[0-9]+[.][0-9]+")]
    public async Task Help_and_version_are_words_too(string words, string answer)
    {
        var (old, output) = (Console.Out, new StringWriter());
        Console.SetOut(output);
        try
        {
            Assert.Equal(0, await CommandLine.InvokeAsync(Root(_ => { }), words.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
        }
        finally
        {
            Console.SetOut(old);
        }
        Assert.Matches(answer, output.ToString());
    }

    [Fact]
    public async Task An_address_of_another_machine_is_refused_without_a_stack_trace()
    {
        var root = new RootCommand { ComponentCommand.Create("thing", "A thing.", _ => ServeAsync) };
        var (code, error) = await CaptureAsync(() => CommandLine.InvokeAsync(root, ["thing"]));
        Assert.Equal(1, code);
        Assert.StartsWith("thing: cannot listen on 192.0.2.1:10259: ", error, StringComparison.Ordinal);

        static async Task<int> ServeAsync(ComponentContext context, CancellationToken cancel)
        {
            var serving = new SecureServing(IPAddress.Parse("192.0.2.1"), 10259, () => throw new InvalidOperationException());
            await using var app = serving.Build(context.Logs, _ => Task.CompletedTask);
            await SecureServing.StartAsync(app, serving.Address, serving.Port, cancel);
            return 0;
        }
    }

    [Fact]
    public async Task A_users_mistake_ends_without_a_stack_trace()
    {
        var root = new RootCommand();
        root.Subcommands.Add(ComponentCommand.Create("thing", "A thing.", _ => (_, _) => throw new UsageException("no backend is given")));
        var (code, error) = await CaptureAsync(() => CommandLine.InvokeAsync(root, ["thing"]));
        Assert.Equal(1, code);
        Assert.Equal("thing: no backend is given\n", error);
    }

    private static RootCommand Root(Action<FlagSet> declare)
    {
        var root = new RootCommand();
        root.Subcommands.Add(ComponentCommand.Create("thing", "A thing.", flags =>
            {
                declare(flags);
                return (_, _) => Task.FromResult(0);
            }));
        return root;
    }

    private static async Task<(int Code, string Error)> CaptureAsync(Func<Task<int>> run)
    {
        var (old, captured) = (Console.Error, new StringWriter());
        Console.SetError(captured);
        try
        {
            return (await run(), captured.ToString());
        }
        finally
        {
            Console.SetError(old);
        }
    }
}
