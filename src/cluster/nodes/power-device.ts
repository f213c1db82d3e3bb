/**
 * The interface and the errors of devices that switch a node's power. Proxmox itself cannot cut it, and can only try
 * Wake-on-LAN from another node to restore it. redfish.ts implements the interface for a BMC, the management controller
 * of a server, and power-webhook.ts for a smart plug.
 *
 * Quorum uses them to power a node on, to confirm that it is off, and to cut its power in a drill.
 */
import { createErrorFactory } from '../../core/errors.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Strings } from '../../core/ports.ts'
import { type Ambiguity, toAmbiguityError } from './ownership.ts'

/** `transitional`: the device reports another state, such as powering on, powering off or paused. The node has power then. */
export type PowerState = 'on' | 'off' | 'transitional' | 'unknown'

/** Something that switches the power of one node. Its methods throw `PowerDeviceError`. */
export interface PowerDevice {
  /** Checks as far as the device allows, while the node runs, that it could be switched. The node keeps running. */
  test(): Promise<void>
  readState(): Promise<PowerState>
  switchTo(state: 'on' | 'off'): Promise<void>
}

/** What Quorum can cut off from a node, and who powers the node on again. */
export interface PowerControl {
  canCutPower: boolean
  canCutNetwork: boolean
  canCutStorage: boolean
  /** The lab, a power device, another node by Wake-on-LAN, or a person. */
  restore: 'lab' | 'redfish' | 'webhook' | 'wake' | 'person'
  /** An entry of this name is not used, because it may be another cluster's. `restore` is what it offers. */
  ambiguity?: Ambiguity & { restore: PowerControl['restore'] }
}

/** For a command that needs the power device of a node. @throws UserError `ambiguous-entry` */
export function refuseAmbiguousDevice({ ambiguity }: PowerControl): void {
  if (ambiguity) throw toAmbiguityError(ambiguity)
}

export const hasPowerDevice = ({ restore }: PowerControl): boolean => restore === 'webhook' || restore === 'redfish'

export interface PowerReader {
  powerControl(node: string): PowerControl
  /** What the BMC of the node reports. Without one, or if it fails, the state is unknown. */
  readPower(node: string): Promise<PowerState>
}

export const deviceTimeoutMs = 10_000

type Reason = keyof Strings['hosts']['deviceErrors']

/** `detail` is shown in the chat, so it never holds the address of a webhook or a login. */
export class PowerDeviceError extends Error {
  override readonly name = 'PowerDeviceError'
  readonly reason: Reason
  readonly detail: string

  constructor(reason: Reason, detail = '') {
    super(`${reason} ${detail}`.trim())
    this.reason = reason
    this.detail = detail
  }

  /** A device can switch, and then fail or lose its answer. */
  get mayHaveTakenEffect(): boolean {
    return this.reason === 'unreachable' || this.reason === 'answered'
  }
}

export function toPowerDeviceError(status: number): PowerDeviceError {
  return new PowerDeviceError(status === 401 || status === 403 ? 'login' : 'answered', String(status))
}

/** Why a device failed, as a part of a sentence. */
export function describeDeviceError(error: unknown, { hosts }: Strings): string {
  if (!(error instanceof PowerDeviceError)) return hosts.deviceErrors.unreachable
  return interpolate(hosts.deviceErrors[error.reason], { detail: error.detail })
}

/** For the `errors` of a worker that lets the error of `switchOnByDevice` end its job. */
export const powerDeviceErrors = defineTexts({
  en: {
    'power-device': {
      says: 'The power device of {node} failed: {why}',
      hint: 'Check `power:` in quorum.yaml, then: node wake {node}',
    },
  },
  es: {
    'power-device': {
      says: 'El dispositivo de encendido de {node} falló: {why}',
      hint: 'Revisa `power:` en quorum.yaml, después: node wake {node}',
    },
  },
})

const deviceError = createErrorFactory(powerDeviceErrors.en)

/** @throws UserError `power-device` */
export async function switchOnByDevice(
  { powerDevices, strings }: { powerDevices: { switchPower(node: string, to: 'on'): Promise<void> }; strings: Strings },
  node: string,
): Promise<void> {
  await powerDevices.switchPower(node, 'on').catch((error: unknown) => {
    throw deviceError('power-device', { node, why: describeDeviceError(error, strings) }, { cause: error })
  })
}
