/** The simulator enforces each of Proxmox's refusals that a user can meet, and Quorum predicts or explains it. */
import { test } from 'vitest'
import { cloneRefusals } from './clone-cases.ts'
import { createRefusals } from './create-cases.ts'
import { joinRefusals } from './join-cases.ts'
import { migrateRefusals } from './migrate-cases.ts'
import { checkRefusal } from './refusal.ts'
import { startRefusals } from './start-cases.ts'

const tables = {
  start: startRefusals,
  migrate: migrateRefusals,
  create: createRefusals,
  clone: cloneRefusals,
  join: joinRefusals,
}

for (const [action, refusals] of Object.entries(tables)) {
  for (const refusal of refusals) {
    if (refusal.verdict === 'unreachable') continue
    test(`${action}, ${refusal.verdict}: ${refusal.rule}`, () => checkRefusal(refusal))
  }
}
