using Ballast;
using Ballast.Admin;
using Ballast.Commands;
using Ballast.ComponentBase.Commands;

var arguments = CommandTree.WithoutAlias(ProgramName.WithComponent(args));
ComponentStart.RestartIfNeeded(arguments);
JsonMessages.TakeRequest();
return await CommandLine.InvokeAsync(CommandTree.For(arguments), arguments, report: (text, isUnknownFlag) =>
    JsonMessages.TryWrite(CommandMessage.Error, text, isUnknownFlag ? MessageCodes.UnknownFlag : null)
);
