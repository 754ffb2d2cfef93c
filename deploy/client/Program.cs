return await Cluster.Ctl.Program.Main(args);
