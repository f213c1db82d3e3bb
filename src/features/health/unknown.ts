import { getPrivilegeCoverage, type TokenRights } from '../../cluster/access/rights.ts'
import { type Reason, unobservedAfter } from '../../core/observed.ts'

/** Something that a check could not judge. */
export interface Unknown {
  reason:
    | Reason['kind']
    | 'no-smart'
    | 'implausible'
    | 'unread-storage'
    | 'disabled-storage'
    | 'unread-history'
    | 'unread-placement'
    | 'reused-vmid'
    | 'out-of-reach'
    | 'booting'
    | 'no-quorum'
  subject: string
  detail: string
}

export const unknown = (reason: Unknown['reason'], subject: string | number, detail = ''): Unknown => ({
  reason,
  subject: String(subject),
  detail,
})

/** A check that throws it keeps its earlier findings, as after a failed read. */
export class CannotJudge extends Error {
  readonly result: Unknown

  constructor(result: Unknown) {
    super(result.reason)
    this.result = result
  }
}

export function unknownAfter(error: unknown, subject: string | number): Unknown {
  if (error instanceof CannotJudge) return error.result

  const { kind, detail } = unobservedAfter(error).reason
  return unknown(kind, subject, detail)
}

export const hasPrivilege = (permissions: TokenRights['permissions'], path: string, privilege: string): boolean =>
  getPrivilegeCoverage(permissions, path, privilege) === 'everywhere'
