/**
 * Reads whether high availability (HA) is armed, and builds the job steps that arm and disarm it.
 *
 * While HA is disarmed, it doesn't fence a failed node or restart its guests elsewhere. In `freeze` mode, HA guests
 * stay as they are. In `ignore` mode, they can be started and moved manually.
 *
 * Proxmox only queues these requests and responds OK before anything has happened. Each step therefore has an `isDone`
 * check that reads the HA status. The same check keeps a job that resumes after a crash from sending the request again.
 */
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import type { ChangeRequest } from '../../core/step-runner.ts'
import type { HaEntry } from '../../proxmox/port.ts'

type DisarmMode = 'freeze' | 'ignore'

export interface Arming {
  /** `armed`, `standby`, `disarming` or `disarmed`. It is `unknown` on Proxmox versions that can't disarm HA. */
  state: string
  /** `ignore` or `freeze`, while HA is disarmed or being disarmed. */
  mode: string | undefined
}

/** How long to wait for the new state to appear. It only changes in the HA manager's next round. */
const appearTimeoutMs = 25_000

export function findArming(entries: readonly HaEntry[]): Arming {
  const fencing = entries.find(({ type }) => type === 'fencing')
  return { state: fencing?.armedState ?? 'unknown', mode: fencing?.resourceMode }
}

export const readArming = async (proxmox: Pick<ProxmoxWriterPort, 'haStatus'>): Promise<Arming> =>
  findArming(await proxmox.haStatus())

/** Returns whether HA is armed. That includes `standby`, in which it is armed but has nothing to do. */
export const isArmed = ({ state }: Arming): boolean => state === 'armed' || state === 'standby'

export const isDisarmedWith = (wanted: DisarmMode, { state, mode }: Arming): boolean =>
  state === 'disarmed' && mode === wanted

export const armEffect = (proxmox: ProxmoxWriterPort): ChangeRequest => ({
  call: 'POST /cluster/ha/status/arm-ha',
  isDone: async () => isArmed(await readArming(proxmox)),
  send: () => proxmox.armHa(),
  appearTimeoutMs,
})

/** Builds the step that disarms HA. It counts as done as soon as HA has started to disarm. */
export const disarmEffect = (proxmox: ProxmoxWriterPort, mode: DisarmMode): ChangeRequest => ({
  call: 'POST /cluster/ha/status/disarm-ha',
  isDone: async () => (await readArming(proxmox)).mode === mode,
  send: () => proxmox.disarmHa(mode),
  appearTimeoutMs,
})
