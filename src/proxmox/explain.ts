/**
 * Turns the errors of the Proxmox client into errors that have a text and a next step for people.
 *
 * The result is `Unavailable` for a failure that may pass by itself, such as an unreachable node, and `UserError` for
 * one that somebody must act on. Both carry a code, which selects the translated text.
 *
 * Proxmox answers nearly every refusal with status 500, so most causes are recognised by the message. For example,
 * `VM is locked (backup)` becomes the code `guest-locked` with the value `lock: 'backup'`.
 */
import { type SharedErrorCode, Unavailable, UserError } from '../core/errors.ts'
import type { Values } from '../core/placeholders.ts'
import {
  BadReply,
  CertificateMismatch,
  CertificateUntrusted,
  InvalidName,
  isGatewayStatus,
  OutcomeUnknown,
  PveError,
  TfaRequired,
  TruncatedReply,
  Unreachable,
} from './errors/errors.ts'
import { knownErrors } from './known-errors.ts'

/** The cluster that was asked, and the user or token that asked. */
interface Caller {
  cluster: string
  user: string
}

/** Looks up a message of Proxmox among the known errors. Of an unknown one, only the message itself can be shown. */
export function explainLine(text: string): { code: SharedErrorCode; values?: Values } | undefined {
  for (const [message, code] of knownErrors) {
    const match = message.exec(text)
    if (!match) continue

    const captured = Object.entries(match.groups ?? {}).filter(([, value]) => value !== undefined)
    return captured.length > 0 ? { code, values: Object.fromEntries(captured) } : { code }
  }
  return undefined
}

/** Converts an error of this client into one that people understand, with Proxmox's message; undefined for other errors. */
export function explain(error: unknown, caller: Caller): UserError | Unavailable | undefined {
  const service = `Proxmox ${caller.cluster}`

  if (error instanceof Unreachable) return error
  if (error instanceof CertificateMismatch || error instanceof CertificateUntrusted) return explainCertificate(error)
  if (error instanceof OutcomeUnknown) return new Unavailable('outcome-unknown', { service, cause: error })
  if (error instanceof TfaRequired) return new UserError('tfa', { user: error.user }, { cause: error })
  if (error instanceof TruncatedReply) return new Unavailable('bad-reply', { service, cause: error })
  if (error instanceof BadReply) return new UserError('bad-reply', { service }, { raw: error.message, cause: error })
  if (error instanceof InvalidName) return new UserError('invalid-name', {}, { raw: error.message, cause: error })
  if (error instanceof PveError) return explainPveError(error, service, caller)
  return undefined
}

/** Problems of a certificate that the cluster's CA file would not solve. */
const certificateCodes: Readonly<Record<string, 'certificate-expired' | 'certificate-name'>> = {
  CERT_HAS_EXPIRED: 'certificate-expired',
  ERR_TLS_CERT_ALTNAME_INVALID: 'certificate-name',
}

function explainCertificate(error: CertificateMismatch | CertificateUntrusted): UserError {
  const code =
    error instanceof CertificateMismatch ? 'certificate' : (certificateCodes[error.code] ?? 'certificate-untrusted')
  const values = { endpoint: error.endpoint, host: new URL(error.endpoint).hostname }
  return new UserError(code, values, { raw: error.message, cause: error })
}

const isCephTimeout = ({ path, text }: PveError): boolean =>
  /^\/(?:cluster|nodes\/[^/]+)\/ceph\//.test(path) && text.endsWith('got timeout')

const isStorageTimeout = ({ method, path, status, text }: PveError): boolean =>
  method === 'GET' && path.endsWith('/content') && status === 596 && text === 'Connection timed out'

/** Finds the code of an error that may pass by itself, so that the call is worth repeating. */
function findOutageCode(error: PveError): SharedErrorCode | undefined {
  if (isStorageTimeout(error)) return 'storage-timeout'
  // A read may be repeated after the monitors' election. A write may have arrived, so it is refused.
  if (isCephTimeout(error)) return error.method === 'GET' ? 'pve-ceph-no-answer' : undefined
  if (error.hasProxyTimedOut && error.method === 'GET') return 'proxmox-slow'
  if (error.nodeUnreachable) return 'node-unreachable'
  if (isGatewayStatus(error.status)) return 'proxmox-unreachable'
  return undefined
}

function explainPveError(error: PveError, service: string, caller: Caller): UserError | Unavailable {
  const outageCode = findOutageCode(error)
  if (outageCode) return new Unavailable(outageCode, { service, cause: error })

  const raw = `${error.status} ${error.text || error.reason}`.trim()
  const vmid = /\/(?:qemu|lxc)\/(\d+)/.exec(error.path)?.[1]
  const guestValues: Values = vmid === undefined ? {} : { vmid }
  const toUserError = (code: SharedErrorCode, values: Values = {}): UserError =>
    UserError.unchecked(
      code,
      { cluster: caller.cluster, user: caller.user, service, ...guestValues, ...values },
      { raw, cause: error },
    )

  if (isCephTimeout(error)) return toUserError('pve-ceph-no-answer')
  if (error.status === 401) return toUserError('unauthorized', { owner: caller.user.split('!')[0] })

  if (error.status === 403) {
    if (explainLine(error.text)?.code === 'root-only') return toUserError('root-only')
    // Proxmox writes `Permission check failed (/vms/100, VM.PowerMgmt)`.
    const [, path, privilege] = /\(([^,()]+), ([^()]+)\)/.exec(error.text) ?? []
    return path === undefined ? toUserError('forbidden-unsaid') : toUserError('forbidden', { path, privilege })
  }

  const parameterErrors = Object.entries(error.fields)
  const hotplug = parameterErrors.find(([, text]) => explainLine(text)?.code === 'hotplug-failed')
  if (hotplug)
    return UserError.unchecked('hotplug-failed', guestValues, { raw: hotplug.join(': ').trim(), cause: error })
  if (parameterErrors.length > 0) {
    const fields = parameterErrors.map(([name, text]) => `${name}: ${text.trim()}`).join('; ')
    return toUserError('rejected-parameters', { fields })
  }

  const knownError = explainLine(error.text)
  return knownError ? toUserError(knownError.code, knownError.values) : toUserError('proxmox-refused')
}
