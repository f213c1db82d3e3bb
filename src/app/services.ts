/** Lists all that commands and workers may use beyond Proxmox. Core passes these on without knowing their types. */

import type { ChatAccount } from '../cluster/access/find-colleague.ts'
import type { Team } from '../cluster/access/team.ts'
import type { Expiry } from '../cluster/guests/expiry/expiry.ts'
import type { Drafts } from '../cluster/ha/drafts.ts'
import type { Installs } from '../cluster/nodes/install/install.ts'
import type { Drains } from '../cluster/nodes/maintenance/drains.ts'
import type { RootCheck } from '../cluster/nodes/root-access.ts'
import type { AuditTrail } from '../core/audit.ts'
import type { Language, Values } from '../core/language.ts'
import type { Strings } from '../core/ports.ts'
import type { Access } from '../core/roles.ts'
import type { HostMeasurements, Jobs, KnownHost, Preferences } from '../core/services.ts'
import type { Blueprints } from '../features/blueprints/schema.ts'
import type { Student } from '../features/course/classroom/student.ts'
import type { Teaching } from '../features/course/classroom/teaching.ts'
import type { Doctor } from '../features/doctor/port.ts'
import type { DrillServices, Drills } from '../features/drills/drills.ts'
import type { HealthStore } from '../features/health/health-store.ts'
import type { Incidents } from '../features/incidents/incidents.ts'
import type { Oncall } from '../features/incidents/oncall/oncall.ts'
import type { Pages } from '../features/incidents/oncall/pages/pages.ts'
import type { Power } from '../features/power/power.ts'
import type { Countdowns } from '../features/power/ups/countdowns.ts'
import type { CounterStore } from '../features/usage/counters.ts'
import type { Alerts } from '../orders/alerts.ts'
import type { Proxmox } from '../proxmox/port.ts'
import type { Catalogue } from '../syntax/catalogue.ts'

declare module '../core/services.ts' {
  /** src/app/dispatch-services.ts makes these. */
  interface Services {
    // The installation.
    catalogue: Catalogue
    strings: Record<Language, Strings>
    /** The clusters of the configuration. */
    clusterNames: readonly string[]
    /** The clusters are simulated, in the lab or for a student. Then nobody may make Quorum connect to another host. */
    isSimulated: boolean
    /** The hosts of the configuration, whether they are in a cluster or not. */
    hosts: readonly KnownHost[]
    /** With several clusters: the services to replace in a plan, so that it gets no other cluster's hosts, devices and probes. */
    entriesOf?: ((cluster: string) => Pick<Services, 'hosts' | 'refuseAmbiguousHost' | 'drills'>) | undefined
    /** For a plan whose job logs in as root on this host. @throws UserError `ambiguous-entry` */
    refuseAmbiguousHost?(name: string, use: 'member' | 'new-host'): void
    doctor: Doctor

    // People.
    access: Access
    team: Team
    preferences: Preferences
    /** Lists the accounts that may have this name or ID; the caller compares. It lists none if the platform cannot be asked. */
    searchAccounts(platform: string, nameOrId: string): Promise<ChatAccount[]>

    // Jobs.
    jobs: Jobs
    trail: AuditTrail
    /** Says what a line of a task's log means, where that is known. */
    explainLine(line: string): { code: string; values?: Values } | undefined

    // Questions that a worker answers, because the bot does not hold its credentials.
    /**
     * Lists the API tokens (`user@realm!name`) that this installation uses on a cluster, as its processes reported them lately.
     * `access` is the one for managing access, if a worker has reported one.
     */
    ownTokens(cluster: string): Promise<{ all: string[]; access?: string }>
    /** Measures hosts of the configuration that are in no cluster. There is no result if no worker answered in time. */
    measureHosts(cluster: string, names: readonly string[], signal: AbortSignal): Promise<HostMeasurements | undefined>
    /** Whether a worker with root's password for this cluster has reported in the last 20 minutes. */
    hasRootWorker(cluster: string): Promise<boolean>
    /** Asks a root worker to log in on these nodes. */
    checkRootAccess(cluster: string, nodes: readonly string[], signal: AbortSignal): Promise<RootCheck>
    /**
     * Lists the contents of storages with the token of a worker. To the read token Proxmox shows no backups, and gives no error:
     * seeing one needs `VM.Backup`, which also allows restoring it.
     */
    volumes(cluster: string): Pick<Proxmox, 'storageContents' | 'backupConfig' | 'permissions'>

    // What Quorum keeps about a cluster.
    drafts: Drafts
    drains: Drains
    power: Power
    upsCountdowns: Countdowns
    installs: Installs
    blueprints: Blueprints
    drills: Drills
    health: HealthStore
    counters: CounterStore
    incidents: Incidents
    oncall: Oncall
    pages: Pages
    /** Only the bot of the installation knows the threads of alerts. */
    alerts?: Alerts

    // The course.
    /** The installation offers the course, so greetings and help lead to it. */
    hasCourse?: boolean
    /** It exists only where the course is switched on. */
    teaching?: Teaching
    /** Only the services of a student's lab have it. Their jobs, incidents and drills are that student's own. */
    student?: Student
  }
}

declare module '../core/worker.ts' {
  interface RunServices {
    drafts: Drafts
    drains: Drains
    drills: DrillServices
    power: Power
    expiries: {
      /** Schedules the question in the channel of this job. */
      add(job: string, expiry: Expiry): Promise<void>
      /** Drops the questions about a guest or snapshot. */
      forget(cluster: string, subject: Pick<Expiry, 'vmid' | 'snapshot'>): Promise<void>
    }
  }
}
