using Ballast;
using Ballast.Admin;
using Ballast.Commands;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Processes;

var arguments = CommandTree.WithoutAlias(ProgramName.WithComponent(args));
if (arguments is ["kube-apiserver", ..])
    ServerRuntime.RestartWithSettings();
JsonMessages.TakeRequest();
return await CommandLine.InvokeAsync(CommandTree.For(arguments), arguments, report: (text, isUnknownFlag) =>
    JsonMessages.TryWrite(CommandMessage.Error, text, isUnknownFlag ? MessageCodes.UnknownFlag : null)
);
