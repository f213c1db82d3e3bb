import { held, type TokenRights } from '../../cluster/access/rights.ts'
import { PveError } from '../../proxmox/errors.ts'
import { quote } from './check.ts'

/** Something that a check could not judge. */
export interface Unknown {
  reason:
    | 'privilege'
    | 'offline'
    | 'no-answer'
    | 'error'
    | 'no-smart'
    | 'implausible'
    | 'unread-storage'
    | 'disabled-storage'
    | 'unread-history'
    | 'unread-placement'
    | 'reused-vmid'
  subject: string
  detail: string
}

export const unknown = (reason: Unknown['reason'], subject: string | number, detail = ''): Unknown => ({
  reason,
  subject: String(subject),
  detail,
})

export function unknownAfter(error: unknown, subject: string | number): Unknown {
  if (!(error instanceof PveError) || error.nodeUnreachable) return unknown('no-answer', subject)
  if (error.status !== 403) return unknown('error', subject, quote(error.text))
  // Proxmox names no privilege where one of several paths would do. All such calls of the checks accept this one.
  const [, path = '/', privilege = 'Sys.Audit'] = /\(([^,()]+), ([^()]+)\)/.exec(error.text) ?? []
  return unknown('privilege', subject, `${privilege} (${path})`)
}

export const hasPrivilege = (permissions: TokenRights['permissions'], path: string, privilege: string): boolean =>
  held(permissions, path, privilege) === 'everywhere'
