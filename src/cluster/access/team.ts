/**
 * The team as Quorum sees it: the people, roles and on-call rotation of the file quorum.yaml, plus what admins have set
 * in the chat.
 *
 * The chat's part is one record in Redis. Each process answers from a copy in memory, which `refresh` reads again.
 *
 * A change is planned on that copy, and may wait for an approval. So a write of a member passes the members that the
 * plan saw (`before`), and fails with `team-changed` if they differ by now, or if no admin would be left.
 */
import { canonical } from '../../core/canonical.ts'
import { type ChatTeam, type Grant, type Identity, isUnlimited, type Person } from '../../core/roles.ts'
import type { OncallPlan, WeeklyRotation } from './oncall-plan.ts'
import { memberError } from './team-errors.ts'
import {
  buildRoster,
  type ConfiguredTeam,
  isSamePerson,
  type Member,
  type Roster,
  type TeamRecord,
  withRotation,
} from './team-record.ts'

export interface TeamStore {
  read(): Promise<TeamRecord | undefined>
  /** Stores and returns the result of `change`, which is called again if another process was faster. */
  update(change: (current: TeamRecord | undefined) => TeamRecord): Promise<TeamRecord | undefined>
}

const emptyRecord: TeamRecord = { members: [] }

export class Team implements ChatTeam {
  readonly #configured: ConfiguredTeam
  readonly #store: TeamStore
  #record = emptyRecord
  #roster: Roster
  #reading: Promise<void> | undefined

  constructor(configured: ConfiguredTeam, store: TeamStore) {
    this.#configured = configured
    this.#store = store
    this.#roster = buildRoster(configured.people, [])
  }

  get people(): readonly Person[] {
    return this.#roster.people
  }

  get grants(): readonly Grant[] {
    return this.#roster.grants
  }

  /** The on-call plan with the rotation that counts now. */
  get oncall(): OncallPlan {
    const { oncall } = this.#configured
    const rotation = this.chatRotation
    return rotation ? withRotation(oncall, rotation.turns) : oncall
  }

  /** The rotation that was set in the chat, while it counts. Without it, the rotation of quorum.yaml applies. */
  get chatRotation(): { turns: WeeklyRotation; by: Identity } | undefined {
    const { rotation } = this.#record
    if (!rotation || canonical(rotation.replaces) !== canonical(this.configuredRotation)) {
      return undefined
    }

    // Somebody may have been removed from quorum.yaml since.
    const exists = (who: string): boolean => who.includes(':') || this.people.some(({ name }) => name === who)
    const everyone = rotation.turns.everyone.filter(exists)
    return everyone.length > 0 ? { turns: { ...rotation.turns, everyone }, by: rotation.by } : undefined
  }

  get configuredRotation(): WeeklyRotation | undefined {
    return this.#configured.oncall.rotation
  }

  /** While Redis is unreachable nobody can change the team, so what was read last stays in place. */
  refresh(): Promise<void> {
    this.#reading ??= this.#store
      .read()
      .then(
        (record) => this.use(record),
        () => {},
      )
      .finally(() => {
        this.#reading = undefined
      })
    return this.#reading
  }

  /** Takes a record that was just read or written. */
  use(record: TeamRecord | undefined): void {
    this.#record = record ?? emptyRecord
    this.#roster = buildRoster(this.#configured.people, this.#record.members)
  }

  /** What the chat has stored about a person. There are several if quorum.yaml has since given their accounts one name. */
  membersOf(person: Person | undefined): Member[] {
    return findMembersNamed(person?.name, this.#roster)
  }

  /** The accounts that quorum.yaml lists for a person. */
  configuredAccountsOf(person: Person | undefined): readonly Identity[] {
    return this.#configured.people.find(({ name }) => name === person?.name)?.ids ?? []
  }

  /** Whether an admin without limits remains if the chat no longer gives this person a role. */
  hasAdminBesides(person: Person): boolean {
    return this.#hasAdmin(this.grants.filter(({ who }) => !who.includes(person.name)))
  }

  /**
   * Stores `member` in place of `before`.
   * @throws UserError `team-changed` if the plan that led here no longer holds
   */
  async saveMember(member: Member, before: readonly Member[]): Promise<void> {
    await this.#update((record) => {
      const others = this.#membersWithout(before, member.name, record)
      const isTaken = others.some(
        ({ name, accounts }) => isSamePerson(name, member.name) || accounts.some((id) => member.accounts.includes(id)),
      )
      if (isTaken) throw memberError('team-changed')
      return { ...record, members: [...others, member] }
    })
  }

  /**
   * Forgets what the chat has stored about a person. Somebody whom quorum.yaml does not list also leaves the rotation.
   * @throws UserError `team-changed` if the plan that led here no longer holds
   */
  async removePerson(person: Person, before: readonly Member[]): Promise<void> {
    const staysInRotation = this.configuredAccountsOf(person).length > 0
    const isOther = (who: string): boolean => who !== person.name && !person.ids.includes(who)
    await this.#update((record) => {
      const members = this.#membersWithout(before, person.name, record)
      const { rotation } = record
      if (!rotation || staysInRotation) return { ...record, members }

      const turns = { ...rotation.turns, everyone: rotation.turns.everyone.filter(isOther) }
      return { members, rotation: { ...rotation, turns } }
    })
  }

  async setRotation(turns: WeeklyRotation, by: Identity): Promise<void> {
    await this.#update((record) => ({ ...record, rotation: { turns, replaces: this.configuredRotation, by } }))
  }

  /** Returns to the rotation of quorum.yaml. */
  async resetRotation(): Promise<void> {
    await this.#update(({ members }) => ({ members }))
  }

  #membersWithout(before: readonly Member[], name: string, record: TeamRecord): Member[] {
    const roster = buildRoster(this.#configured.people, record.members)
    const current = findMembersNamed(name, roster)
    if (canonical(current) !== canonical(before)) throw memberError('team-changed')
    return [...roster.names.keys()].filter((member) => !current.includes(member))
  }

  /** The last admin is checked here too, since two admins can remove each other at the same moment. */
  async #update(change: (record: TeamRecord) => TeamRecord): Promise<void> {
    const stored = await this.#store.update((current) => {
      const next = change(current ?? emptyRecord)
      const { grants } = buildRoster(this.#configured.people, next.members)
      if (!this.#hasAdmin(grants)) throw memberError('team-changed')
      return next
    })
    this.use(stored)
  }

  #hasAdmin(chatGrants: readonly Grant[]): boolean {
    return [...this.#configured.roles, ...chatGrants].some((grant) => grant.role === 'admin' && isUnlimited(grant))
  }
}

const findMembersNamed = (name: string | undefined, { names }: Roster): Member[] =>
  [...names.keys()].filter((member) => names.get(member) === name)
