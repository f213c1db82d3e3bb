import { expect, test } from 'vitest'
import { classifyCreateError } from '../../../src/cluster/guests/create/create-guest.ts'
import { UserError } from '../../../src/core/errors.ts'

const failedTask = (type: string, raw: string) => UserError.unchecked('task-failed', { type }, { raw })
const lockTimeout = (vmid: number) => `can't lock file '/var/lock/qemu-server/lock-${vmid}.conf' - got timeout`

test.for([
  { when: 'a guest has its VMID', error: new UserError('vmid-taken', { vmid: 100 }), is: 'vmid-taken' },
  { when: 'its VMID is locked', error: failedTask('qmcreate', lockTimeout(100)), is: 'vmid-contested' },
  { when: 'its template is locked', error: failedTask('qmclone', lockTimeout(9000)), is: 'unrelated' },
  { when: 'its restore had begun', error: failedTask('qmrestore', lockTimeout(100)), is: 'unrelated' },
  { when: 'Quorum has a bug', error: new TypeError(), is: 'unrelated' },
])('the failure of a new guest is $is if $when', ({ error, is }) => {
  expect(classifyCreateError(error, 100)).toBe(is)
})
