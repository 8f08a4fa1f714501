# Copies the files to a host, and applies them with `option`: --start or --restart.
- name: Copy the binary
  ansible.builtin.copy:
    src: masterd
    dest: "{{ program }}"
    mode: "0755"
    validate: "%s --version"

# The files keep their modes: masters do not compare a file that others may not read, because it counts as secret.
- name: Copy the configuration
  ansible.builtin.copy:
    src: conf
    dest: "{{ home }}/"
    group: masterd
    mode: preserve
    directory_mode: "0750"
  diff: false

- name: Check the configuration
  ansible.builtin.command: "{{ program }} check-config"
  changed_when: false

- name: Apply the files
  ansible.builtin.command: "{{ program }} install-units --local {{ option }} --json"
  register: units
  changed_when: units.rc != 0 or (units.stdout | from_json).changed
