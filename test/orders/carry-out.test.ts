import { afterAll, describe, expect, test, vi } from 'vitest'
import { Unavailable, UserError } from '../../src/core/errors.ts'
import type { DispatchServices } from '../../src/orders/events.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { toyDispatch } from '../fixtures/toy-dispatch.ts'

const testRedis = await TestRedis.start()
afterAll(() => testRedis.close())

/** Runs `work` once a job has been recorded as ordered, just before its card is shown and it is queued. */
function beforeQueueing(services: DispatchServices, work: () => Promise<void>): void {
  const { audit } = services
  services.audit = async (entry) => {
    await audit(entry)
    if (entry.kind === 'ordered') await work()
  }
}

describe.each([
  ['a confirmation', 'toy risk 100', 'web:ana', 'confirm', 'cancel', {}],
  ['an approval', 'toy destroy 100', 'web:luis', 'approve', 'reject', {}],
  ['a form', 'toy change', 'web:ana', 'form.submit', 'form.cancel', { values: { vmid: '100' } }],
] as const)('a no right after %s', (_, line, who, yes, no, details) => {
  async function ask() {
    const toy = toyDispatch(testRedis)
    const card = await toy.say('web:ana', line)
    if (yes === 'approve') await toy.click('web:ana', card, 'confirm')
    return {
      services: toy.services,
      agree: () => toy.click(who, card, yes, { ...details, event: 'yes' }),
      refuse: () => toy.click('web:root', card, no),
      readCard: () => toy.message(card),
      findJob: () => toy.jobOf(card),
      findPending: () => toy.services.pendingOrders.find(card),
    }
  }

  test('prevents the job while the order is still being checked', async () => {
    const { services, agree, refuse, readCard, findJob } = await ask()
    vi.spyOn(services.access, 'roleOf').mockImplementationOnce(async (...args) => {
      await refuse()
      return services.access.roleOf(...args)
    })

    await agree()
    expect((await readCard())?.text).toContain('Nothing was done')
    expect(await findJob()).toBeUndefined()
  })

  test('is refused once the job is being queued', async () => {
    const { services, agree, refuse, readCard, findJob } = await ask()
    let code: string | undefined
    beforeQueueing(services, async () => {
      code = (await refuse())?.error?.code
    })

    await agree()
    expect([code, (await readCard())?.state]).toEqual(['just-begun', 'queued'])
    expect(await findJob()).toBeDefined()
  })

  test('counts if the yes has failed', async () => {
    const { services, agree, refuse, readCard } = await ask()
    beforeQueueing(services, () => Promise.reject(UserError.unchecked('bad-argument', { arg: 'vmid' })))

    await agree()
    expect(await refuse()).toBeUndefined()
    expect((await readCard())?.text).toContain('Nothing was done')
  })

  test('is refused if Redis has failed under the yes, which is delivered again', async () => {
    const { services, agree, refuse, findJob, findPending } = await ask()
    vi.spyOn(services, 'enqueue').mockRejectedValueOnce(new Error('Connection is closed.'))
    services.explain = () => new Unavailable('redis-gone', { service: 'Redis' })

    await Promise.allSettled([agree()])
    expect((await refuse())?.error?.code).toBe('just-begun')
    await agree()
    expect(await findJob()).toBeDefined()
    expect(await findPending()).toBeUndefined()
  })
})
