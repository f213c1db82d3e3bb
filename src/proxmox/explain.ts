/**
 * Converts errors from the Proxmox client into errors that tell a user what went wrong and what to do next.
 *
 * The result is an `Unavailable` for a failure that may resolve itself, such as an unreachable node, or a `UserError`
 * for one that needs someone to act. Both carry a code that selects the translated message.
 *
 * Proxmox responds to nearly every rejected request with status 500, so we recognize most causes by the message. For
 * example, `VM is locked (backup)` becomes the code `guest-locked` with the value `lock: 'backup'`.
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

/** The cluster that the request went to, and the Proxmox user or API token that sent it. */
interface Caller {
  cluster: string
  user: string
}

/** Matches a Proxmox message against the known errors. Returns `undefined` for a message that we don't recognize. */
export function explainLine(text: string): { code: SharedErrorCode; values?: Values } | undefined {
  for (const [message, code] of knownErrors) {
    const match = message.exec(text)
    if (!match) continue

    const captured = Object.entries(match.groups ?? {}).filter(([, value]) => value !== undefined)
    return captured.length > 0 ? { code, values: Object.fromEntries(captured) } : { code }
  }
  return undefined
}

/** Converts a Proxmox client error into a user-facing error. Returns `undefined` for any other kind of error. */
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

/** Error codes for the certificate problems that configuring the cluster's CA file wouldn't fix. */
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

/**
 * Returns whether listing a storage's content timed out. 596 is `pveproxy`'s status for a forwarded call that failed.
 */
const isStorageTimeout = ({ method, path, status, text }: PveError): boolean =>
  method === 'GET' && path.endsWith('/content') && status === 596 && text === 'Connection timed out'

/** Returns the error code if the failure may be temporary and the call is worth retrying, or else `undefined`. */
function findOutageCode(error: PveError): SharedErrorCode | undefined {
  if (isStorageTimeout(error)) return 'storage-timeout'
  // A read can be retried once the Ceph monitors' election is over. A write may already have been applied, so it
  // becomes a `UserError` instead.
  if (isCephTimeout(error)) return error.method === 'GET' ? 'pve-ceph-no-answer' : undefined
  if (error.hasProxyTimedOut && error.method === 'GET') return 'proxmox-slow'
  if (error.nodeUnreachable) return 'node-unreachable'
  if (isGatewayStatus(error.status)) return 'proxmox-unreachable'
  return undefined
}

/**
 * Explains an error response from Proxmox. Checks, in order, for a temporary outage, a Ceph timeout, an authentication
 * or permission error, rejected parameters, and a known message.
 */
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
  // A token's ID has the form `user@realm!name`, so the part before `!` is its owner.
  if (error.status === 401) return toUserError('unauthorized', { owner: caller.user.split('!')[0] })

  // Proxmox also answers 403 when no privilege is missing, for example if a pool doesn't exist.
  const knownError = explainLine(error.text)
  if (error.status === 403 && !knownError) {
    // Extract the path and privilege from a message like `Permission check failed (/vms/100, VM.PowerMgmt)`.
    const [, path, privilege] = /\(([^,()]+), ([^()]+)\)/.exec(error.text) ?? []
    return path === undefined ? toUserError('forbidden-unsaid') : toUserError('forbidden', { path, privilege })
  }

  // `fields` has an error for each rejected parameter. Proxmox also reports a failed hotplug this way.
  const parameterErrors = Object.entries(error.fields)
  const hotplug = parameterErrors.find(([, text]) => explainLine(text)?.code === 'hotplug-failed')
  if (hotplug)
    return UserError.unchecked('hotplug-failed', guestValues, { raw: hotplug.join(': ').trim(), cause: error })
  if (parameterErrors.length > 0) {
    const fields = parameterErrors.map(([name, text]) => `${name}: ${text.trim()}`).join('; ')
    return toUserError('rejected-parameters', { fields })
  }

  return knownError ? toUserError(knownError.code, knownError.values) : toUserError('proxmox-refused')
}
