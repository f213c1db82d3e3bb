/** Who gets `discord:*` from the details that Discord sends with a command. */
import { expect, test } from 'vitest'
import { adapter } from './fixture.ts'

test("by typing a command, only a full member gains the wildcard, and nobody who has not accepted the server's rules", async () => {
  const { discord, groupsOf, said } = await adapter()
  const groupsByUser = { eva: ['discord:*'], new: [], guest: [] }

  for (const [user, groups] of Object.entries(groupsByUser)) {
    const identity = `discord:${discord.users[user]}`
    await discord.slash('status', {}, { user, channel: 'general' })
    await discord.until(() => said.some((line) => line.identity === identity))
    expect(await groupsOf(identity), user).toEqual({ ids: groups, isComplete: true })
  }
  // The groups came from the commands, and not from a lookup.
  expect(discord.calls('get_guild_member')).toEqual([])
})
