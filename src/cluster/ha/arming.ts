/**
 * Reads whether HA is armed, and builds the job steps that arm and disarm it.
 *
 * While HA is disarmed it neither fences a failed node nor restarts its guests elsewhere. In the mode `freeze` HA
 * guests stay as they are, and in `ignore` they can be started and moved by hand.
 *
 * Proxmox only queues both requests and answers OK before anything has happened. So each step reads the HA status to
 * learn whether its change is there, which is also how a job that resumes after a crash avoids a second request.
 */
import type { ProxmoxWriterPort } from '../../core/ports.ts'
import type { ChangeEffect } from '../../core/worker.ts'
import type { HaEntry } from '../../proxmox/port.ts'

type DisarmMode = 'freeze' | 'ignore'

export interface Arming {
  /** `armed`, `standby`, `disarming` or `disarmed`. A version that cannot disarm HA has `unknown`. */
  state: string
  /** `ignore` or `freeze`, while HA is disarmed or being disarmed. */
  mode: string | undefined
}

/** The HA state changes only in the manager's next round. */
const appearTimeoutMs = 25_000

export function findArming(entries: readonly HaEntry[]): Arming {
  const fencing = entries.find(({ type }) => type === 'fencing')
  return { state: fencing?.armedState ?? 'unknown', mode: fencing?.resourceMode }
}

export const readArming = async (proxmox: Pick<ProxmoxWriterPort, 'haStatus'>): Promise<Arming> =>
  findArming(await proxmox.haStatus())

/** In `standby`, HA is armed and has nothing to do. */
export const isArmed = ({ state }: Arming): boolean => state === 'armed' || state === 'standby'

export const isDisarmedWith = (wanted: DisarmMode, { state, mode }: Arming): boolean =>
  state === 'disarmed' && mode === wanted

export const armEffect = (proxmox: ProxmoxWriterPort): ChangeEffect => ({
  call: 'POST /cluster/ha/status/arm-ha',
  isDone: async () => isArmed(await readArming(proxmox)),
  send: () => proxmox.armHa(),
  appearTimeoutMs,
})

/** It is done once HA has begun to disarm. */
export const disarmEffect = (proxmox: ProxmoxWriterPort, mode: DisarmMode): ChangeEffect => ({
  call: 'POST /cluster/ha/status/disarm-ha',
  isDone: async () => (await readArming(proxmox)).mode === mode,
  send: () => proxmox.disarmHa(mode),
  appearTimeoutMs,
})
