/** The simulator enforces each of Proxmox's refusals that a user can meet, and Quorum predicts or explains it. */
import { describe, test } from 'vitest'
import { cloneRefusals } from './clone-cases.ts'
import { createRefusals } from './create-cases.ts'
import { joinRefusals } from './join-cases.ts'
import { checkRefusal } from './refusal.ts'

const tables = { create: createRefusals, clone: cloneRefusals, join: joinRefusals }

describe.each(Object.entries(tables))('%s', (_action, refusals) => {
  for (const refusal of refusals) {
    if (refusal.verdict !== 'unreachable') test(`${refusal.verdict}: ${refusal.rule}`, () => checkRefusal(refusal))
  }
})
