// Draws what /stream sends. Text from the cluster only ever becomes text nodes, never markup.

const STALE_AFTER_MS = 3000;
const SPOKEN = { ok: "healthy", neutral: "note", warning: "warning", down: "failed" };
const SYMBOLS = { ok: "✓", warning: "▲", down: "✕" };
// Each health has its own shape, so that color is never the only signal.
const SHAPES = {
    ok: "M3.5 8.5l3 3 6-7",
    neutral: "M8 5.5a2.5 2.5 0 100 5 2.5 2.5 0 000-5",
    warning: "M8 2l6.5 12h-13zM8 7v2.2M8 11.7v.1",
    down: "M4 4l8 8M12 4l-8 8",
};

const sections = {};
const byId = (id) => document.getElementById(id);

function fill(node, attributes, children) {
    for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value);
    node.append(...children.flat().filter(Boolean));
    return node;
}

const html = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);
const svg = (tag, attributes, ...children) => fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
const span = (name, ...children) => html("span", { class: name }, ...children);

function setText(node, text) {
    if (node.textContent !== text) node.textContent = text;
}

// Updates in place, so that focus, a click in progress and a screen reader's position all survive.
function patch(parent, wanted) {
    const key = (node) => node.dataset?.id ?? node.nodeName;
    const keys = new Set(wanted.map(key));
    for (const node of [...parent.childNodes]) if (!keys.has(key(node))) node.remove();
    wanted.forEach((next, index) => {
        const node = [...parent.childNodes].slice(index).find((old) => key(old) === key(next)) ?? next;
        if (node !== parent.childNodes[index]) parent.insertBefore(node, parent.childNodes[index] ?? null);
        if (node.isEqualNode(next)) return;
        if (node instanceof Text) return setText(node, next.data);
        for (const name of node.getAttributeNames()) if (!next.hasAttribute(name)) node.removeAttribute(name);
        for (const { name, value } of next.attributes) node.setAttribute(name, value);
        patch(node, [...next.childNodes]);
    });
    while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function age(milliseconds) {
    const seconds = Math.max(0, milliseconds / 1000);
    const [unit, size] = Object.entries({ d: 86400, h: 3600, min: 60 }).find(([, size]) => seconds >= 2 * size) ?? ["s", 1];
    return `${Math.floor(seconds / size)} ${unit} ago`;
}

function chart(rates) {
    const top = Math.max(1, ...rates.map((rate) => rate?.requests ?? 0));
    const bars = (field) =>
        rates.map((rate, i) => (rate?.[field] ? `M${60.5 - rates.length + i} 20v${-Math.max(1, (20 * rate[field]) / top)}` : "")).join("");
    const paths = ["requests", "errors"].map((field) => svg("path", { class: field, d: bars(field) }));
    return svg("svg", { class: "chart", viewBox: "0 0 60 20", preserveAspectRatio: "none", "aria-hidden": true }, paths);
}

function content(item) {
    if (item.id === "budget")
        return [
            span("number", span("unit", "Failure budget"), item.text.replace("-", "−")),
            span("label", item.label),
            span("note", item.note),
        ];
    return [
        svg(
            "svg",
            { class: "icon", viewBox: "0 0 16 16", role: "img", "aria-label": SPOKEN[item.health] },
            svg("path", { d: SHAPES[item.health] }),
        ),
        span("label", item.label),
        span("state", item.leads && span("leader", "leader"), item.text, item.since && html("time", { datetime: item.since })),
        item.note && span("note", item.note),
        item.members &&
            span(
                "members",
                item.members.map((healthy) => span(healthy ? "up" : "gone")),
            ),
        item.rates && chart(item.rates),
    ];
}

function draw(item) {
    const button = html("button", { class: "item", "aria-haspopup": "dialog" }, content(item));
    const children = item.children?.length > 0 && html("ul", { "aria-label": `On ${item.label}` }, item.children.map(draw));
    return html("li", { class: item.health, "data-id": item.id }, button, children);
}

function update({ cluster, now, sections: changed }) {
    const focused = document.activeElement;
    Object.assign(sections, changed);
    for (const [id, items] of Object.entries(changed)) patch(byId(id), items.map(draw));
    if (document.activeElement !== focused) focused.focus({ preventScroll: true });
    for (const time of document.querySelectorAll("time")) setText(time, age(Date.parse(now) - Date.parse(time.dateTime)));

    const [budget] = sections.budget;
    const problems = sections.problems.slice(0, 3).map((item) => [item.label, item.text || item.note].filter(Boolean).join(": ") + ".");
    setText(byId("cluster"), cluster);
    setText(byId("announcement"), [`${budget.label}. Failure budget ${budget.text}.`, ...problems].join(" "));
    document.title = `${SYMBOLS[budget.health]} ${cluster} · budget ${budget.text}`;
}

// The dialog is not updated while it is open: a command must not change as it is being copied.
function showHelp(item) {
    setText(byId("help-title"), item.label);
    const lines = [item.id !== "budget" && item.text, item.note, item.detail].filter(Boolean);
    byId("help-body").replaceChildren(...lines.map((line) => html("p", { class: "note" }, line)), ...item.help.map(command));
    byId("help").showModal();
}

function command({ purpose, command }, index) {
    const code = html("code", { id: `command-${index}` }, command);
    const copy = html("button", { class: "action", "aria-live": "polite", "aria-describedby": code.id }, "Copy");
    copy.onclick = () =>
        navigator.clipboard.writeText(command).then(
            () => setText(copy, "Copied"),
            () => getSelection().selectAllChildren(code),
        );
    return html("div", { class: "command" }, html("h3", {}, purpose), code, copy);
}

// A page that has lost its server must never go on looking healthy.
function showLink(warning) {
    document.body.className = warning ? "stale" : "live";
    setText(byId("link"), warning ? "Offline" : "Live");
    setText(byId("stale"), warning);
    if (warning) document.title = "? Disconnected · Ballast";
}

function connect(lastHeard) {
    const stream = new EventSource("/stream");
    let deadline = Date.now() + 2 * STALE_AFTER_MS;
    let clockOffset = Infinity;
    // Goes by the clock, because timers stand still while a phone sleeps. A deadline too far ahead means that the clock was set back.
    const isStale = () => Date.now() > deadline || Date.now() < deadline - 2 * STALE_AFTER_MS;
    const watchdog = setInterval(() => isStale() && reconnect(), 250);
    stream.onmessage = ({ data }) => {
        if (isStale()) return reconnect();
        // On a congested link, messages keep coming but are ever older. So what counts is when one was sent.
        const message = JSON.parse(data);
        const sent = Date.parse(message.now);
        clockOffset = Math.min(clockOffset, Date.now() - sent);
        lastHeard = new Date(sent + clockOffset);
        deadline = lastHeard.getTime() + STALE_AFTER_MS;
        update(message);
        showLink("");
    };
    stream.onerror = reconnect;

    async function reconnect() {
        stream.close();
        clearInterval(watchdog);
        showLink(`No contact with the dashboard since ${lastHeard.toLocaleTimeString()}. This page is out of date. Reconnecting…`);
        // EventSource does not tell why it failed.
        const answer = await fetch("/stream", { signal: AbortSignal.timeout(STALE_AFTER_MS) }).catch(() => null);
        if (answer?.status === 401) location.reload();
        else setTimeout(connect, 500, lastHeard);
    }
}

const systemIsDark = matchMedia("(prefers-color-scheme: dark)");

function applyTheme() {
    const theme = localStorage.theme ?? (systemIsDark.matches ? "dark" : "light");
    document.documentElement.style.colorScheme = theme;
    byId("theme").ariaPressed = theme === "dark";
}

systemIsDark.onchange = applyTheme;
byId("theme").onclick = () => {
    const dark = byId("theme").ariaPressed !== "true";
    if (dark === systemIsDark.matches) localStorage.removeItem("theme");
    else localStorage.theme = dark ? "dark" : "light";
    applyTheme();
};

document.querySelector("main").onclick = ({ target }) => {
    const row = target.closest(".item")?.parentElement;
    if (!row) return;
    const items = sections[row.closest("ul[id]").id].flatMap((item) => [item, ...(item.children ?? [])]);
    showHelp(items.find((item) => item.id === row.dataset.id));
};

applyTheme();
connect(new Date());
