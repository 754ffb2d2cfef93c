// The features use the enums of the contracts, which census.proto and placement.proto describe.
global using CopyState = Cluster.Contracts.V1.CopyState;
global using MoveStage = Cluster.Contracts.V1.MoveStage;
global using PeerPresence = Cluster.Contracts.V1.PeerPresence;
global using PinHealth = Cluster.Contracts.V1.PinHealth;
