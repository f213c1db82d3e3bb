import { parseConfig } from '../../../cluster/guests/config/parse.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { Guest } from '../../../proxmox/port.ts'
import { checkRunning, chooseBestTry } from '../common-checks.ts'
import type { Finding, Lesson, LessonFacts } from '../lesson.ts'

const findings = {
  noTemplate: {
    en: 'There is no template any more. `/pve learn reset` brings it back.',
    es: 'Ya no hay ninguna plantilla. La recuperas con `/pve aprender reiniciar`.',
  },
  noClone: { en: 'No VM has been cloned from a template.', es: 'No hay ninguna VM clonada de una plantilla.' },
  noContainer: { en: 'There is no container yet.', es: 'Todavía no hay ningún contenedor.' },
}

export const templatesAndContainers: Lesson = {
  id: 'templates-and-containers',
  title: { en: 'Templates and containers', es: 'Plantillas y contenedores' },
  start: { scenario: 'cluster', steps: [] },
  terms: ['template', 'clone', 'container', 'kernel', 'guest', 'snapshot', 'backup'],
  rightAnswer: 'c',
  async check(facts): Promise<Finding[]> {
    if (!facts.guests.some(({ template }) => template)) return [findings.noTemplate]
    const clones = await readClones(facts)
    const containers = facts.guests.filter(({ kind, template }) => kind === 'lxc' && !template)
    const checkGuest = (guest: Guest): Finding[] => checkRunning(facts, guest)
    return [
      ...chooseBestTry(clones.map(checkGuest), findings.noClone),
      ...chooseBestTry(containers.map(checkGuest), findings.noContainer),
    ]
  },
  text: {
    en: {
      title: 'Templates and containers',
      explanation: [
        'Installing every VM by hand is slow. Instead, you install one and turn it into a template. Each clone of it is a new VM, ready in seconds.',
        'A container is lighter still. It has its own files and programs, but uses the Linux kernel of its node, so it needs little memory. Proxmox calls both VMs and containers guests.',
        'Do not confuse a clone with a snapshot, which lets one guest return to an earlier moment, or with a backup, which is a copy kept elsewhere.',
      ],
      goal: 'a VM cloned from a template and a container are both running.',
      steps: [
        'Clone the template: `/pve vm clone debian-12-template web2`',
        'Create a container: `/pve ct create proxy1`',
        'Compare their memory in `/pve vm list` and `/pve ct list`, and start whichever is stopped.',
      ],
      hints: [
        'The template itself never starts. A new container starts by itself, but a clone does not.',
        'Type `/pve vm start web2`.',
      ],
      question: 'The accounting program of the shop needs Windows. Where do you run it?',
      answers: {
        a: {
          text: 'In a container, because it is lighter.',
          feedback: 'A container uses the kernel of its node, and that is Linux.',
        },
        b: { text: 'Directly in a template.', feedback: 'A template never runs. It is only there to be cloned.' },
        c: {
          text: 'In a VM.',
          feedback: 'A VM has its own kernel, so it can run Windows. Containers are for Linux services.',
        },
      },
    },
    es: {
      title: 'Plantillas y contenedores',
      explanation: [
        'Instalar cada VM a mano es lento. En vez de eso, instalas una y la conviertes en plantilla. Cada clon de ella es una VM nueva, lista en segundos.',
        'Un contenedor es todavía más liviano. Tiene sus propios archivos y programas, pero usa el kernel Linux de su nodo, así que necesita poca memoria. Proxmox llama guests tanto a las VM como a los contenedores.',
        'No confundas un clon con un snapshot, que permite devolver un guest a un momento anterior, ni con un respaldo, que es una copia guardada en otro lugar.',
      ],
      goal: 'que funcionen una VM clonada de una plantilla y un contenedor.',
      steps: [
        'Clona la plantilla: `/pve vm clonar debian-12-template web2`',
        'Crea un contenedor: `/pve contenedor crear proxy1`',
        'Compara su memoria en `/pve vm listar` y `/pve contenedor listar`, e inicia lo que esté detenido.',
      ],
      hints: [
        'La plantilla nunca se inicia. Un contenedor nuevo se inicia solo, pero un clon no.',
        'Escribe `/pve vm iniciar web2`.',
      ],
      question: 'El programa de contabilidad de la tienda necesita Windows. ¿Dónde lo ejecutas?',
      answers: {
        a: {
          text: 'En un contenedor, porque es más liviano.',
          feedback: 'Un contenedor usa el kernel de su nodo, y ese kernel es Linux.',
        },
        b: {
          text: 'Directamente en una plantilla.',
          feedback: 'Una plantilla nunca se ejecuta. Solo sirve para clonarla.',
        },
        c: {
          text: 'En una VM.',
          feedback:
            'Una VM tiene su propio kernel, así que puede ejecutar Windows. Los contenedores son para servicios Linux.',
        },
      },
    },
  },
}

/** A full clone does not name its source, but it inherits the creation time in the configuration of the template. */
async function readClones({ guests, onlineNodes, proxmox, signal }: LessonFacts): Promise<Guest[]> {
  const vms = guests.filter(({ kind, node }) => kind === 'qemu' && onlineNodes.includes(node))
  const dated = await requestEach(vms, async (vm) => {
    const { createdAtSeconds } = parseConfig(await proxmox.guestConfig(vm, { signal }))
    return { vm, createdAtSeconds }
  })
  const templateTimes = dated.filter(({ vm }) => vm.template).flatMap(({ createdAtSeconds }) => createdAtSeconds ?? [])
  return dated
    .filter(({ vm, createdAtSeconds }) => !vm.template && templateTimes.some((time) => time === createdAtSeconds))
    .map(({ vm }) => vm)
}
