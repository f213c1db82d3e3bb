/** Tests when a command in a pasted block counts as done because the item that it deletes is already gone. */
import { expect, test } from 'vitest'
import { findItemToDelete } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'

test.each([
  ['a missing item counts as deleted', 'unknown-guest', undefined, {}],
  ['a name that looks like a typo does not', 'unknown-guest-near', undefined, undefined],
  ['an item that may be outside the pools of the user does not', 'unknown-guest', ['lab'], undefined],
])('%s', async (_, code, pools, alreadyDone) => {
  const lookup = findItemToDelete({ caller: { pools } }, ['unknown-guest'], () => {
    throw UserError.unchecked(code)
  })

  await expect(lookup).rejects.toMatchObject({ code, alreadyDone })
})
