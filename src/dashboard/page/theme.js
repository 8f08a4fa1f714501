const CHOICES = ["system", "light", "dark"];
const KEY = "masterd-theme";

/** The theme that was last selected in this browser; `system` by default. */
function storedTheme() {
  try {
    const name = localStorage.getItem(KEY) ?? "";
    return CHOICES.includes(name) ? name : "system";
  } catch {
    return "system"; // storage is disabled
  }
}

/** @param {string} name */
function store(name) {
  try {
    localStorage.setItem(KEY, name);
  } catch {
    // Without storage, the theme applies until the page is closed.
  }
}

/** @param {string} name */
function show(name) {
  document.documentElement.dataset.theme = name;
  const button = document.getElementById("theme");
  if (button === null) return;
  button.hidden = false;
  button.textContent = `Theme: ${name}`;
}

function selectNext() {
  const current = CHOICES.indexOf(document.documentElement.dataset.theme ?? "system");
  const name = CHOICES[(current + 1) % CHOICES.length] ?? "system";
  store(name);
  show(name);
}

show(storedTheme());
document.getElementById("theme")?.addEventListener("click", selectNext);
