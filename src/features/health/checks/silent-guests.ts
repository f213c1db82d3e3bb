/**
 * Health check that lists guests that are running but not responding, and probes that can't be used. A probe is a
 * network check of a guest, such as a TCP connection, that is configured in quorum.yaml.
 *
 * The cluster watcher runs the probes and pings the guest agents far more often than we run the health checks, and
 * stores the results as "signals". So this check sends no requests and stores no findings. Instead, each report calls
 * `findSilentGuests` with the latest signals. We never announce these findings, because the important ones already open
 * an incident.
 */
import { vmidOfSid } from '../../../cluster/guests/ha-state.ts'
import { affectedTitle } from '../../incidents/cards/incident-lines.ts'
import { isCurrent } from '../../watch/signals/describe.ts'
import { type ClusterSignals, findVerdict, type SignalGap } from '../../watch/signals/signals.ts'
import { type Check, defineFindingKind, type Finding, finding, findingWithFix } from '../check.ts'

const probeFails = defineFindingKind({
  id: 'guest-silent',
  severity: 'critical',
  isPostedElsewhere: true,
  en: { says: '{guest} has not answered its probe since {time}.', button: 'Examine' },
  es: { says: '{guest} no responde a su sonda desde {time}.', button: 'Revisar' },
})

const agentSilent = defineFindingKind({
  id: 'agent-silent',
  severity: 'warning',
  isPostedElsewhere: true,
  en: { says: 'The guest agent of {guest} has not answered since {time}.', button: 'Examine' },
  es: { says: 'El agente QEMU de {guest} no responde desde {time}.', button: 'Revisar' },
})

const allProbesFail = defineFindingKind({
  id: 'probes-silent',
  severity: 'warning',
  isPostedElsewhere: true,
  en: {
    says: 'All probes have failed since {time}.',
    advice: "Check the network between Quorum's workers and the guests.",
  },
  es: {
    says: 'Todas las sondas fallan desde {time}.',
    advice: 'Revisa la red entre los workers de Quorum y los guests.',
  },
})

const agentStopped = defineFindingKind({
  id: 'agent-stopped',
  severity: 'notice',
  isPostedElsewhere: true,
  en: { says: '{guest} answers its probe, but its guest agent does not.', advice: 'Start the agent in the VM.' },
  es: { says: '{guest} responde a su sonda, pero su agente QEMU no.', advice: 'Inicia el agente en la VM.' },
})

const untrustedProbe = defineFindingKind({
  id: 'probe-certificate',
  severity: 'notice',
  isPostedElsewhere: true,
  en: {
    says: 'The probe of {guest} shows nothing: its certificate is not trusted.',
    advice: 'Renew the certificate, or use a `tcp:` probe.',
  },
  es: {
    says: 'La sonda de {guest} no muestra nada: su certificado no es de confianza.',
    advice: 'Renueva el certificado, o usa una sonda `tcp:`.',
  },
})

const misaddressedProbe = defineFindingKind({
  id: 'probe-address',
  severity: 'notice',
  isPostedElsewhere: true,
  en: {
    says: "The probe of {guest} shows nothing: its name does not resolve or leads to Quorum's own machine, or it speaks another protocol.",
    advice: 'Check its address under `probes:` in quorum.yaml.',
  },
  es: {
    says: 'La sonda de {guest} no muestra nada: su nombre no se resuelve o lleva a la máquina de Quorum, o habla otro protocolo.',
    advice: 'Revisa su dirección bajo `probes:` en quorum.yaml.',
  },
})

const ambiguousProbe = defineFindingKind({
  id: 'probe-ambiguous',
  severity: 'notice',
  isPostedElsewhere: true,
  en: {
    says: 'The probe of {guest} is not used: another cluster may have the same VMID.',
    advice: 'Write its cluster before its key under `probes:` in quorum.yaml, as in "main/vm:100".',
  },
  es: {
    says: 'La sonda de {guest} no se usa: otro clúster puede tener el mismo VMID.',
    advice: 'Escribe su clúster antes de su clave bajo `probes:` en quorum.yaml, como en "main/vm:100".',
  },
})

export const silentGuests: Check = {
  id: 'answers',
  title: { en: 'Guest responses', es: 'Respuesta de los guests' },
  kinds: [probeFails, agentSilent, allProbesFail, agentStopped, untrustedProbe, misaddressedProbe, ambiguousProbe],
}

/** Converts the watcher's signals to findings. Returns none if the signals are missing or out of date. */
export function findSilentGuests(signals: ClusterSignals | undefined, cluster: string): Finding[] {
  if (!isCurrent(signals)) return []

  const findings = Object.keys(signals.guests).flatMap((sid) => inspectGuest(signals, sid))
  const { probeOutage } = signals
  if (probeOutage) findings.push(finding(allProbesFail, cluster, { atSeconds: probeOutage.sinceMs / 1000 }))
  return findings
}

function inspectGuest(signals: ClusterSignals, sid: string): Finding[] {
  const { name, probe } = signals.guests[sid]!
  const vmid = vmidOfSid(sid)
  const values = { guest: affectedTitle({ guest: sid, name }), name }
  const verdict = findVerdict(signals, sid)

  const findings = probe?.gap ? explainProbeGap(probe.gap, vmid, values) : []
  // The verdict combines the probe and the guest agent, so a guest can answer its probe while its agent is silent.
  if (verdict?.signal === 'answers') {
    if (verdict.agent === 'silent') findings.push(finding(agentStopped, vmid, values))
  } else if (verdict) {
    const kind = verdict.signal === 'silent' ? probeFails : agentSilent
    findings.push(findingWithFix(kind, String(vmid), { ...values, atSeconds: verdict.atMs / 1000 }, `why ${vmid}`))
  }
  return findings
}

/** Returns the finding that explains why a guest's probe gives no usable result. */
function explainProbeGap(gap: SignalGap, vmid: number, values: { guest: string }): Finding[] {
  if (gap === 'certificate') return [finding(untrustedProbe, vmid, values)]
  return [gap === 'ambiguous' ? finding(ambiguousProbe, vmid, values) : finding(misaddressedProbe, vmid, values)]
}
