/** The simulated implementation of `Env`: a seeded virtual world of machines, disks and a network. */
export { EventQueue } from './event-queue.ts';
export { SimulatedDisk } from './simulated-disk.ts';
export { SimulatedNetwork } from './simulated-network.ts';
export { type SimulatedMachine, SimulatedWorld } from './simulated-world.ts';
