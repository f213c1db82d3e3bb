/** Simulates machine versions, such as the `9.2` in `pc-q35-9.2`. A node can't run one that is newer than its QEMU. */
import { fail } from '../../base/fault.ts'
import { parseProperties } from '../../base/properties.ts'
import type { ConfigKeys } from '../../model/guests.ts'
import { isPve9, type NodeContext } from '../../model/model.ts'

const findVersion = (machine: string): string | undefined => /\d{1,3}\.\d{1,3}/.exec(machine)?.[0]

/** Compares two machine types or bare versions. */
export const isOlderMachine = (machine: string, other: string): boolean =>
  (findVersion(machine) ?? '').localeCompare(findVersion(other) ?? '', 'en', { numeric: true }) < 0

export const getQemuVersion = ({ sim, node }: NodeContext): string =>
  node.hardware.qemuVersion ?? (isPve9(sim) ? '10.0' : '9.2')

/** Returns the machine type that a VM gets when it starts on this node: its pinned one, or else the newest. */
export function chooseMachine(context: NodeContext, keys: ConfigKeys): string {
  const { type = 'pc' } = parseProperties(String(keys.machine ?? ''), 'type')
  if (findVersion(type) !== undefined) return type
  return `pc-${type === 'q35' ? 'q35' : 'i440fx'}-${getQemuVersion(context)}+pve1`
}

export function checkMachine(context: NodeContext, machine: string): void {
  const version = getQemuVersion(context)
  if (!isOlderMachine(version, machine)) return

  const problem = `Installed QEMU version '${version}.0' is too old to run machine type '${machine}'`
  throw fail(`${problem}, please upgrade node '${context.node.name}'`)
}
