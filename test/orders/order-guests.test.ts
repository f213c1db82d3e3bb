/** Tests which names are replaced by VMIDs when an order is planned again. */
import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import type { Order } from '../../src/core/order.ts'
import type { DispatchServices } from '../../src/orders/events.ts'
import { pinGuest } from '../../src/orders/order-guests.ts'

const services = { catalogue: await loadCatalogue() } as DispatchServices

test.for([
  ['vm stop', { guest: 'web1' }, [100], { guest: '100' }],
  ['vm stop', { tag: 'lab' }, [100], { tag: 'lab' }],
  ['backup schedule', { guests: 'web1, db1' }, [100, 101], { guests: '100,101' }],
  ['backup schedule', { guests: 'web1,db1' }, [100], { guests: 'web1,db1' }],
  ['backup schedule', { guests: 'All' }, [100], { guests: 'All' }],
  ['ha add', { guest: 'db1', guests: 'web1 app1' }, [101, 100, 120], { guest: '101', guests: '100,120' }],
] as const)(
  '%s with %j, whose card showed the guests %j, is planned again with %j',
  ([path, values, vmids, pinned]) => {
    const order = { path, values } as unknown as Order
    expect(pinGuest(order, { vmids: [...vmids], atSeconds: 0 }, services).values).toEqual(pinned)
  },
)
