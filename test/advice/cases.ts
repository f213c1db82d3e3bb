/** All cases of `why GUEST`. A diagnosis that is added to `reasonsEn` fails the type check until it has one. */
import type { ReasonCode } from '../../src/cluster/ha/why/reason.ts'
import type { AdviceCase } from './follow.ts'
import { guestCases } from './guest-cases.ts'
import { haCases } from './ha-cases.ts'
import { strandedCases } from './stranded-cases.ts'

export const casesByReason: Record<ReasonCode, AdviceCase | AdviceCase[]> = {
  ...guestCases,
  ...haCases,
  ...strandedCases,
}
