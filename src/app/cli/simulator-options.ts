/** Command-line options for the simulated Proxmox cluster, and a parser for numeric options. */
import { type Command, InvalidArgumentError, Option } from 'commander'

/** Adds the simulator options that `quorum lab` and `quorum sim` share. */
export const addSimulatorOptions = (command: Command): Command =>
  command
    .addOption(new Option('--pve <version>', 'version of Proxmox VE').choices(['7.2', '8.4', '9.2']))
    .addOption(
      new Option(
        '--scenario <name>',
        'cluster: three nodes; empty: three servers without a cluster; azuay: a whole site; odd: replicas, bind mounts and other special cases; ceph: three nodes with VMs on Ceph; single: one host with containers; pair: two nodes, a QDevice and replicated ZFS',
      ).choices(['cluster', 'empty', 'azuay', 'odd', 'ceph', 'single', 'pair']),
    )
    .option('--port <number>', 'port of the first node; 0: any free ports', numberBetween(0, 65_533))
    .option('--seed <number>', 'the same seed gives the same cluster', numberBetween(0, 2 ** 31))
    .option('--speed <factor>', 'how much faster than real time the simulated clock runs', numberBetween(0, 1000))
    .option(
      '--delay-ms <number>',
      'hold back each answer for this long, as a busy cluster does',
      numberBetween(0, 30_000),
    )

/** Returns an option parser that accepts a number from `min` to `max`, inclusive. */
export const numberBetween = (min: number, max: number) => (text: string) => {
  const value = Number(text)
  if (text.trim() !== '' && value >= min && value <= max) return value
  throw new InvalidArgumentError(`It must be a number from ${min} to ${max}.`)
}
