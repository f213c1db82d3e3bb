import { describe, expect, it } from 'vitest'
import { localMembership } from '../../../../src/app/membership.ts'
import type { OrderedJob } from '../../../../src/core/order.ts'
import { Access, upsRule } from '../../../../src/core/roles.ts'
import { findJobRefusal } from '../../../../src/orders/rights.ts'

const everybody = { role: 'admin', who: ['web:*', 'slack:*', 'discord:*'] } as const
const access = new Access([everybody], [], localMembership(true), { clustersWithUpsRule: ['main'] })

describe('the requester of the UPS rule', () => {
  it.each([
    ['cluster-shutdown', 'main', undefined],
    ['cluster-start', 'main', undefined],
    ['cluster-shutdown', 'without-rule', 'no-ups-rule'],
    ['node-power', 'main', 'no-ups-rule'],
  ])('orders %s in %s: refused with %s', async (worker, cluster, code) => {
    const job = { worker, cluster, requester: upsRule.identity } as OrderedJob
    const refusal = await findJobRefusal({ access } as Parameters<typeof findJobRefusal>[0], job)
    expect(refusal?.code).toBe(code)
  })

  it('holds no role, even where everybody has one', async () => {
    expect(await access.roleOf(upsRule.identity, { cluster: 'main', channel: 'web:general' })).toBeUndefined()
  })
})
