global using CopyState = Cluster.Contracts.V1.CopyState;
global using PeerPresence = Cluster.Contracts.V1.PeerPresence;
global using PinHealth = Cluster.Contracts.V1.PinHealth;
