import { Refused, Unavailable } from '../core/errors.ts'
import type { Values } from '../core/language.ts'
import {
  BadReply,
  CertificateMismatch,
  CertificateUntrusted,
  InvalidName,
  OutcomeUnknown,
  PveError,
  TfaRequired,
  TruncatedReply,
  Unreachable,
} from './errors.ts'
import { knownErrors } from './known-errors.ts'

/** The explanation of a message; undefined if there is none, so that only the message itself can be shown. */
export function explainLine(text: string): { code: string; values?: Values } | undefined {
  for (const [message, code] of knownErrors) {
    const match = message.exec(text)
    if (!match) continue
    const found = Object.entries(match.groups ?? {}).filter(([, value]) => value !== undefined)
    return found.length > 0 ? { code, values: Object.fromEntries(found) } : { code }
  }
  return undefined
}

/** Converts an error of this client into one that people understand, with Proxmox's message; undefined for other errors. */
export function explain(error: unknown, who: { cluster: string; user: string }): Refused | Unavailable | undefined {
  const service = `Proxmox ${who.cluster}`
  if (error instanceof Unreachable) return error
  if (error instanceof CertificateMismatch || error instanceof CertificateUntrusted) return explainCertificate(error)
  if (error instanceof OutcomeUnknown) return new Unavailable('outcome-unknown', { service, cause: error })
  if (error instanceof TfaRequired) return new Refused('tfa', { user: error.user }, { cause: error })
  if (error instanceof TruncatedReply) return new Unavailable('bad-reply', { service, cause: error })
  if (error instanceof BadReply) return new Refused('bad-reply', { service }, { raw: error.message, cause: error })
  if (error instanceof InvalidName) return new Refused('invalid-name', {}, { raw: error.message, cause: error })
  if (!(error instanceof PveError)) return undefined
  return explainPve(error, service, who)
}

/** Problems of a certificate that the cluster's CA file would not solve. */
const certificateCodes: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'certificate-expired',
  ERR_TLS_CERT_ALTNAME_INVALID: 'certificate-name',
}

function explainCertificate(error: CertificateMismatch | CertificateUntrusted): Refused {
  const code =
    error instanceof CertificateMismatch ? 'certificate' : (certificateCodes[error.code] ?? 'certificate-untrusted')
  const values = { endpoint: error.endpoint, host: new URL(error.endpoint).hostname }
  return new Refused(code, values, { raw: error.message, cause: error })
}

/** Of a reverse proxy that cannot reach the node. */
const gatewayErrors = [502, 503, 504]

const isCephTimeout = ({ path, text }: PveError): boolean =>
  /^\/(?:cluster|nodes\/[^/]+)\/ceph\//.test(path) && text.endsWith('got timeout')

const isStorageTimeout = ({ method, path, status, text }: PveError): boolean =>
  method === 'GET' && path.endsWith('/content') && status === 596 && text === 'Connection timed out'

function explainPve(error: PveError, service: string, who: { cluster: string; user: string }): Refused | Unavailable {
  const raw = `${error.status} ${error.text || error.reason}`.trim()
  const vmid = /\/(?:qemu|lxc)\/(\d+)/.exec(error.path)?.[1]
  const known = vmid === undefined ? {} : { vmid }
  const refused = (code: string, values: Values = {}) =>
    new Refused(code, { cluster: who.cluster, user: who.user, service, ...known, ...values }, { raw, cause: error })
  if (isStorageTimeout(error)) return new Unavailable('storage-timeout', { service, cause: error })
  if (isCephTimeout(error)) {
    // A read may be repeated after the monitors' election. A write may have arrived.
    if (error.method === 'GET') return new Unavailable('pve-ceph-no-answer', { service, cause: error })
    return refused('pve-ceph-no-answer')
  }
  if (error.nodeUnreachable) return new Unavailable('node-unreachable', { service, cause: error })
  if (gatewayErrors.includes(error.status)) return new Unavailable('proxmox-unreachable', { service, cause: error })
  if (error.status === 401) return refused('unauthorized', { owner: who.user.split('!')[0] })
  if (error.status === 403) {
    if (explainLine(error.text)?.code === 'root-only') return refused('root-only')
    const [, path, privilege] = /\(([^,()]+), ([^()]+)\)/.exec(error.text) ?? []
    return path === undefined ? refused('forbidden-unsaid') : refused('forbidden', { path, privilege })
  }
  const fields = Object.entries(error.fields)
  const hotplug = fields.find(([, text]) => explainLine(text)?.code === 'hotplug-failed')
  if (hotplug) return new Refused('hotplug-failed', known, { raw: hotplug.join(': ').trim(), cause: error })
  if (fields.length > 0) {
    return refused('rejected-parameters', {
      fields: fields.map(([name, text]) => `${name}: ${text.trim()}`).join('; '),
    })
  }
  const cause = explainLine(error.text)
  return cause ? refused(cause.code, cause.values) : refused('proxmox-refused')
}
