/** The texts, phrases and examples of `vm set`. */
import { settingErrors } from '../../src/cluster/guests/settings.ts'
import type { Example, Phrases } from '../../src/core/command.ts'
import { defineTexts } from '../../src/core/language.ts'
import { parseSize, writeSize } from '../../src/core/values/size.ts'

export const text = defineTexts({
  en: {
    summary: 'Change cores, memory, name, tags and other settings',
    act: 'Change [a guest]',
    args: {
      guest: 'Name or VMID',
      cores: 'CPU cores',
      memory: 'Memory',
      balloon: 'Minimum memory, or off',
      name: 'New name',
      tags: 'All its tags, or none',
      onboot: 'Start at boot',
      boot: 'Boot order: scsi0,ide2',
      agent: 'Guest agent',
      cpu: 'CPU type, such as host',
      protection: 'Protect from deletion',
      user: 'cloud-init user',
      key: 'cloud-init: all SSH keys',
      startup: 'Start order: 2, order=2,up=30,down=60, or none',
    },
    strings: {
      title: 'Change {guest}',
      running: 'Changing {guest}',
      click: 'Edit each setting on its page. {places}',
      tagsPlace: 'The pencil next to its name',
      cores: 'Cores',
      memory: 'Memory',
      balloon: 'Ballooning',
      name: 'Name',
      tags: 'Tags',
      onboot: 'Start at boot',
      boot: 'Boot order',
      agent: 'Guest agent',
      cpu: 'CPU type',
      protection: 'Protection',
      user: 'User',
      key: 'SSH key',
      startup: 'Start order',
      lessMemory: 'A running container loses the memory at once: processes that use it are killed.',
    },
    errors: settingErrors.en,
  },
  es: {
    summary: 'Cambiar núcleos, memoria, nombre, etiquetas y otros ajustes',
    act: 'Cambiar [un guest]',
    args: {
      guest: 'Nombre o VMID',
      cores: 'Núcleos de CPU',
      memory: 'Memoria',
      balloon: 'Memoria mínima, u off',
      name: 'Nombre nuevo',
      tags: 'Todas sus etiquetas, o none',
      onboot: 'Iniciar al arrancar el nodo',
      boot: 'Orden de arranque: scsi0,ide2',
      agent: 'Guest agent',
      cpu: 'Tipo de CPU, como host',
      protection: 'Proteger contra eliminación',
      user: 'Usuario de cloud-init',
      key: 'cloud-init: todas las claves SSH',
      startup: 'Orden de inicio: 2, orden=2,up=30,down=60 o ninguno',
    },
    strings: {
      title: 'Cambiar {guest}',
      running: 'Cambiando {guest}',
      click: 'Edita cada ajuste en su página. {places}',
      tagsPlace: 'El lápiz junto a su nombre',
      cores: 'Núcleos',
      memory: 'Memoria',
      balloon: 'Ballooning',
      name: 'Nombre',
      tags: 'Etiquetas',
      onboot: 'Iniciar al arrancar el nodo',
      boot: 'Orden de arranque',
      agent: 'Guest agent',
      cpu: 'Tipo de CPU',
      protection: 'Protección',
      user: 'Usuario',
      key: 'Clave SSH',
      startup: 'Orden de inicio',
      lessMemory:
        'Un contenedor en ejecución pierde la memoria de inmediato: pueden terminarse los procesos que la usan.',
    },
    errors: settingErrors.es,
  },
})

export const phrases: Phrases = {
  en: [
    '(|give|set|add|make|put|increase) {guest} ({memory}|{cores})',
    '(set|increase|add|more|give more|needs more|upgrade) the (memory|cores) of {guest}',
    '(set|edit) {guest}',
    ['(rename|change the name of) {guest} to {name}', 'name:{name}'],
    'rename a vm',
    ['(|make|set|enable) {guest} start on boot', 'onboot:true'],
    ['start {guest} automatically', 'onboot:true'],
    ['disable autostart of {guest}', 'onboot:false'],
    ['(|set|change) the (start|startup) order of {guest} to {number}', 'startup:{number}'],
    '(|set|change) the (start|startup) order (|of {guest})',
    ['(|make) {guest} start first', 'startup:1'],
    ['protect {guest} from deletion', 'protection:true'],
    ['tag {guest} {name}', 'tags:{name}'],
    ['enable the (|guest) agent of {guest}', 'agent:true'],
  ],
  es: [
    '(ponle|subir) {memory} a {guest}',
    ['cambia el nombre de {guest} a {name}', 'name:{name}'],
    ['que {guest} arranque sola (|al prender el nodo)', 'onboot:true'],
    ['(cambiar|poner) el orden de (arranque|inicio) de {guest} a {number}', 'startup:{number}'],
    '(cambiar|poner) el orden de (arranque|inicio) (|de {guest})',
    ['que {guest} arranque primero', 'startup:1'],
  ],
  // Convert a relative request such as "2 more cores" to a total, which is what the arguments expect.
  settle(said, { guests: [guest] }) {
    const values = { ...said }
    for (const name of ['cores', 'memory']) {
      const [, sign, amount = ''] = /^([+-])(.*)/.exec(said[name] ?? '') ?? []
      if (sign === undefined) continue

      if (!guest) delete values[name]
      else if (name === 'cores') values.cores = String(guest.cpus + Number(said.cores))
      else values.memory = writeSize(guest.maxMemory + Number(`${sign}${parseSize(amount, 'M') ?? 0}`))
    }
    return { values }
  },
}

export const examples: Example[] = [
  { input: 'vm set web1 memory:4G cores:2', plans: 'guest-config' },
  { input: 'vm set db1 name:db2 tags:lab,sql onboot:true boot:scsi0,net0', plans: 'guest-config' },
  { input: 'vm set db1 startup:order=2,up=30,down=60', plans: 'guest-config' },
  { input: 'vm set db1 startup:early', refuses: 'bad-startup' },
  { input: 'vm set web1', refuses: 'nothing-to-change' },
  { input: 'vm set web1 memory:100T', refuses: 'larger-than-node' },
  { input: 'vm set web1 boot:scsi9', refuses: 'unknown-boot-device' },
  { input: 'ct set dns1 agent:true', refuses: 'not-for-containers' },
]
