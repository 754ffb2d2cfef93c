using Cluster.TestSummary;

var allowEmpty = args is ["--allow-empty", ..];
if (args[(allowEmpty ? 1 : 0)..] is not [var folder, .. var steps])
{
    Console.Error.WriteLine("usage: Cluster.TestSummary [--allow-empty] DIRECTORY STEP...");
    return 2;
}

var allowSkips = Environment.GetEnvironmentVariable("CI") != "true";
return Summary.Write([.. steps.Select(step => StepResult.Read(folder, step, allowEmpty))], allowSkips, Console.Out);
