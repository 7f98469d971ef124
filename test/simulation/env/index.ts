/** The simulated implementation of `Env`: a seeded virtual world of machines, disks and a network. */
export { SimulatedDisk } from './simulated-disk.ts';
export { type SimulatedMachine, SimulatedWorld } from './simulated-world.ts';
