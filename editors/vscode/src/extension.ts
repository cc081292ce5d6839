import { homedir } from "node:os";
import * as vscode from "vscode";
import { LanguageClient } from "vscode-languageclient/node";

let client: LanguageClient | undefined;
let restarting = Promise.resolve();

export function activate(context: vscode.ExtensionContext): Promise<void> {
  context.subscriptions.push(
    vscode.commands.registerCommand("fluxlint.restart", restart),
    vscode.workspace.onDidGrantWorkspaceTrust(restart),
    vscode.workspace.onDidChangeConfiguration((event) => {
      if (event.affectsConfiguration("fluxlint")) {
        void restart();
      }
    }),
  );
  return restart();
}

export async function deactivate(): Promise<void> {
  const previous = client;
  client = undefined;
  // Stopping fails if the server has not started, or has already exited.
  await previous?.dispose().catch(() => undefined);
}

/** Replaces the server, after any restart that is in progress. */
function restart(): Promise<void> {
  restarting = restarting.then(deactivate).then(start);
  return restarting;
}

async function start(): Promise<void> {
  // Both settings have the scope `machine`, so a workspace cannot set them.
  const settings = vscode.workspace.getConfiguration("fluxlint");
  const command = settings.get<string>("path") || "fluxlint";
  let args = settings.get<string[]>("arguments") ?? [];
  if (!vscode.workspace.isTrusted) {
    args = ["--offline", ...args.filter((flag) => flag !== "--offline" && flag !== "--refresh")];
  }
  client = new LanguageClient(
    "fluxlint",
    // In the workspace's directory, a relative path could name a program of the repository.
    { command, args: ["lsp", ...args], options: { cwd: homedir() } },
    { documentSelector: [{ scheme: "file", pattern: "**/*.{yaml,yml,tpl}" }] },
  );
  try {
    await client.start();
  } catch {
    void vscode.window.showErrorMessage(
      `Cannot run "${command} lsp". Install fluxlint, or set fluxlint.path in the user settings.`,
    );
  }
}
